package io.holdfast.agent.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.PublicKey;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReadGrantCryptoTest {
    private static final UUID OWNER = new UUID(3, 4);
    private static final TestPki PKI = new TestPki();
    private static final Reference ROOT = Reference.of(ChunkId.of(new byte[32]), new byte[32]);
    private static final PieceHeader PIECE = piece(5);

    private final TlsMaterial operator = PKI.member("operator", "ada");
    private final TlsMaterial reader = PKI.member("agent", new UUID(7, 8).toString());
    private final TlsMaterial standIn = PKI.member("agent", new UUID(7, 8).toString());

    private static PieceHeader piece(long id) {
        return PieceHeader.seal(
                new CatalogRecord(
                        new UUID(1, id),
                        OWNER,
                        "crit",
                        "/home",
                        "files/full",
                        "ada",
                        "h:1?WRITE?/x",
                        1,
                        2,
                        3,
                        "catalog",
                        Map.of()),
                new UUID(9, id),
                false,
                Chunking.DEFAULT,
                ROOT,
                TestKeys.of(OWNER));
    }

    private static PublicKey key(TlsMaterial member) {
        return member.chain().getFirst().getPublicKey();
    }

    private Grant signedBy(TlsMaterial signer) {
        return ReadGrantCrypto.create(PIECE, ROOT, List.of(key(reader), key(standIn)), signer);
    }

    @Test
    void eachAgentOfTheReaderOpensThePieceAndNobodyElse() throws Exception {
        Grant grant = signedBy(operator);
        assertThat(ReadGrantCrypto.pieceKey(grant, reader).open(PIECE)).isEqualTo(ROOT);
        assertThat(ReadGrantCrypto.pieceKey(grant, standIn).open(PIECE)).isEqualTo(ROOT);
        TlsMaterial other = PKI.member("agent", new UUID(7, 9).toString());
        assertThatThrownBy(() -> ReadGrantCrypto.pieceKey(grant, other).open(PIECE))
                .isInstanceOf(WrongKey.class)
                .hasMessageContaining("it is not for " + other.identity());
    }

    @Test
    void anOperatorSignsIfHeMayRestore() throws Exception {
        assertThat(ReadGrantCrypto.pieceKey(signedBy(PKI.operator("restore-operator:group=a")), reader)
                        .open(PIECE))
                .isEqualTo(ROOT);
        assertThatThrownBy(() -> ReadGrantCrypto.pieceKey(signedBy(PKI.operator("viewer")), reader)
                        .open(PIECE))
                .hasMessageContaining("without restore permission");
    }

    @Test
    void aGrantIsForOnePiece() {
        assertThatThrownBy(() ->
                        ReadGrantCrypto.pieceKey(signedBy(operator), reader).open(piece(6)))
                .isInstanceOf(WrongKey.class);
    }

    @Test
    void thePiecesClientAndOperatorsMaySignAndNobodyElse() throws Exception {
        Grant own = signedBy(PKI.member("agent", OWNER.toString()));
        assertThat(ReadGrantCrypto.pieceKey(own, reader).open(PIECE)).isEqualTo(ROOT);
        for (TlsMaterial signer : List.of(
                PKI.member("node", "n1"),
                PKI.member("storage", "n1"),
                PKI.member("agent", new UUID(7, 9).toString()))) {
            assertThatThrownBy(() ->
                            ReadGrantCrypto.pieceKey(signedBy(signer), reader).open(PIECE))
                    .isInstanceOf(WrongKey.class)
                    .hasMessageContaining("without permission");
        }
        TlsMaterial stranger = new TestPki().member("operator", "ada");
        assertThatThrownBy(() ->
                        ReadGrantCrypto.pieceKey(signedBy(stranger), reader).open(PIECE))
                .isInstanceOf(WrongKey.class);
    }

    @Test
    void slotsThatTheSignerHasNotSeenAreRefused() {
        Grant changed = signedBy(operator).toBuilder()
                .setSlots(signedBy(PKI.member("node", "n1")).getSlots())
                .build();
        Grant garbage =
                changed.toBuilder().setSlots(ByteString.copyFromUtf8("garbage")).build();
        assertThatThrownBy(() -> ReadGrantCrypto.pieceKey(changed, reader).open(PIECE))
                .isInstanceOf(WrongKey.class)
                .hasMessageContaining("its signature is not that of " + operator.identity());
        assertThatThrownBy(() -> ReadGrantCrypto.pieceKey(garbage, reader).open(PIECE))
                .isInstanceOf(WrongKey.class);
    }
}
