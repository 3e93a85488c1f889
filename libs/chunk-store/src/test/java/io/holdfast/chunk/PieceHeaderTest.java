package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.CatalogRecord;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PieceHeaderTest {
    private static final Reference ROOT = Samples.reference(3);

    @Test
    void theFrameMatchesTheGoldenFile() throws Exception {
        PieceHeader piece = Samples.piece(ROOT);
        Golden.assertMatches("frame-piece.hex", piece.frame());
        assertThat(PieceHeader.parse(Golden.read("frame-piece.hex"))).isEqualTo(piece);
    }

    @Test
    void headerIsClearAndNamesItsRootAlone() throws Exception {
        PieceHeader piece = Samples.piece(ROOT);
        byte[] frame = piece.frame();
        Frame.Header header = Frame.parse(frame, 0, frame.length);
        assertThat(header.kind()).isEqualTo(FrameKind.PIECE);
        assertThat(header.children()).containsExactly(ROOT.id());
        assertThat(piece.id()).isEqualTo(Frame.id(frame));
    }

    @Test
    void theClientAndTheRecoveryKeyOpenItAndNobodyElse() throws Exception {
        PieceHeader piece = PieceHeader.parse(Samples.piece(ROOT).frame());
        assertThat(piece.open(Samples.keys())).isEqualTo(ROOT);
        assertThat(piece.recover(Samples.RECOVERY.getPrivate())).isEqualTo(ROOT);
        // Another client of the same domain.
        assertThatThrownBy(() -> piece.open(Samples.keys(new UUID(8, 8), 8)))
                .isInstanceOf(WrongKey.class)
                .hasMessageContaining("crit");
        assertThatThrownBy(() -> piece.recover(Samples.keyPair(5).getPrivate())).isInstanceOf(WrongKey.class);
    }

    @Test
    void nobodyCanGiveATreeAnotherNameOrANameAnotherTree() {
        PieceHeader piece = Samples.piece(ROOT);
        CatalogRecord r = piece.record();
        CatalogRecord renamed = new CatalogRecord(
                r.piece(),
                r.client(),
                r.clientName(),
                "/srv/other",
                r.type(),
                r.owner(),
                r.location(),
                r.backupTimeMicros(),
                r.expiryMicros(),
                r.sizeBytes(),
                r.originCatalog(),
                r.optional());
        for (PieceHeader forged : List.of(
                with(piece, renamed, piece.root()),
                with(piece, r, Samples.reference(4).id()))) {
            assertThatThrownBy(() -> forged.open(Samples.keys())).isInstanceOf(WrongKey.class);
            assertThatThrownBy(() -> forged.recover(Samples.RECOVERY.getPrivate()))
                    .isInstanceOf(WrongKey.class);
        }
    }

    private static PieceHeader with(PieceHeader piece, CatalogRecord record, ChunkId root) {
        return new PieceHeader(
                record,
                piece.job(),
                piece.part(),
                piece.domain(),
                piece.chunking(),
                root,
                piece.keyEpoch(),
                piece.recovery(),
                piece.rootKey());
    }

    @Test
    void refusesOtherKinds() {
        try (ChunkSealer sealer = Samples.sealer()) {
            byte[] data = Samples.dataFrame(sealer, new byte[3]);
            assertThatThrownBy(() -> PieceHeader.parse(data))
                    .isInstanceOf(StoreException.Corrupt.class)
                    .hasMessageContaining("DATA");
        }
    }

    @Test
    void refusesANonCanonicalBody() {
        byte[] frame = Samples.piece(ROOT).frame();
        byte[] forged = Arrays.copyOf(frame, frame.length + 2);
        forged[frame.length] = 0x08; // version again
        forged[frame.length + 1] = 0x02;
        Frame.writeHeader(forged, FrameKind.PIECE, Samples.DOMAIN, List.of(ROOT.id()));
        assertThatThrownBy(() -> PieceHeader.parse(forged))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("canonical");
    }
}
