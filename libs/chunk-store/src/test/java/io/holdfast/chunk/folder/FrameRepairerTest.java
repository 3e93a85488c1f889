package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.memory.MemoryChunkStore;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store with rotten packs, and another site's that has every frame, or not. */
@Tag("slow")
class FrameRepairerTest {
    private static final UUID SESSION = UUID.randomUUID();

    @TempDir
    Path folder;

    private final MemoryChunkStore there = new MemoryChunkStore(UUID.randomUUID());
    private final List<byte[]> frames = Samples.pieceFrames(1, 200);
    private final byte[] piece = frames.getLast();
    private final byte[] data = frames.get(150);
    private FolderChunkStore here;

    @BeforeEach
    void twoStoresWithOnePiece() throws IOException {
        here = open();
        for (ChunkStore store : List.of(here, there)) {
            for (byte[] frame : frames.subList(0, frames.size() - 1)) {
                store.append(SESSION, frame, 0, frame.length);
            }
            assertThat(store.commitPiece(SESSION, piece)).isEmpty();
            store.release(SESSION);
        }
    }

    @AfterEach
    void close() throws IOException {
        here.close();
    }

    /** A hundred small packs. */
    private FolderChunkStore open() throws IOException {
        return FolderChunkStore.open(folder, new FolderChunkStore.Options(4096));
    }

    private FrameRepairer mender() {
        return DamagedPacks.mender(here, there);
    }

    private Path packOf(byte[] frame) throws IOException {
        return DamagedPacks.packOf(folder, frame);
    }

    private void flipByteOf(byte[] frame) throws IOException {
        DamagedPacks.flipByteOf(folder, frame);
    }

    private void loseThePacksOf(byte[]... lost) throws IOException {
        here.close();
        Set<Path> packs = new HashSet<>();
        for (byte[] frame : lost) {
            packs.add(packOf(frame));
        }
        for (Path pack : packs) {
            Files.delete(pack);
            Files.deleteIfExists(Path.of(pack.toString().replace(".pack", ".idx")));
        }
        here = open();
    }

    /** As a restore does: from the piece down. */
    private List<byte[]> readAll() throws IOException {
        return readAll(here);
    }

    /** @param sized says how much space is free */
    private List<byte[]> readAll(ChunkStore sized) throws IOException {
        ClientVisibleFrames view = new ClientVisibleFrames(
                here.framesWithRepair(SESSION, FrameRepairer.Budget.unlimited(sized)),
                List.of(Frame.id(piece)),
                Optional.empty());
        List<byte[]> read = new ArrayList<>();
        for (byte[] frame : frames.reversed()) {
            read.add(view.read(Frame.id(frame)));
        }
        assertThat(view.read(Frame.id(data))).as("a second time").isEqualTo(data);
        return read.reversed();
    }

    @Test
    void aRestoreThatMeetsDamageGoesOn() throws IOException {
        here.setRepairer(mender());
        flipByteOf(data);
        flipByteOf(frames.get(frames.size() - 2));

        assertThat(readAll()).containsExactlyElementsOf(frames);
        assertThat(here.read(Frame.id(data))).isEqualTo(data);
    }

    /** By the scrub, or by another restore; it may be put back before this one comes to it, or not. */
    @Test
    void aRestoreGoesOnWhereOthersHaveFoundTheDamage() throws IOException {
        here.setRepairer(mender());
        ClientVisibleFrames view = new ClientVisibleFrames(
                here.framesWithRepair(SESSION, FrameRepairer.Budget.unlimited(here)),
                List.of(Frame.id(piece)),
                Optional.empty());
        for (byte[] frame : frames.reversed()) {
            if (Frame.parse(frame, 0, frame.length).kind() != FrameKind.DATA) {
                assertThat(view.read(Frame.id(frame))).isEqualTo(frame);
            }
        }
        byte[] other = frames.get(10);
        for (byte[] damaged : List.of(data, other)) {
            flipByteOf(damaged);
            assertThatThrownBy(() -> here.read(Frame.id(damaged))).isInstanceOf(StoreException.Corrupt.class);
        }
        assertThat(mender().repair(List.of(Frame.id(other)))).isEmpty();

        assertThat(view.read(Frame.id(other))).isEqualTo(other);
        assertThat(view.read(Frame.id(data))).isEqualTo(data);
        assertThat(readAll()).containsExactlyElementsOf(frames);
    }

    @Test
    void aRestoreBeginsWhereDamageIsKnown() throws IOException {
        here.setRepairer(mender());
        for (byte[] damaged : List.of(data, frames.get(frames.size() - 2), piece)) {
            flipByteOf(damaged);
            assertThatThrownBy(() -> here.read(Frame.id(damaged))).isInstanceOf(StoreException.Corrupt.class);
        }

        assertThat(readAll()).containsExactlyElementsOf(frames);
    }

    @Test
    void aRestoreGoesOnWherePacksAreGone() throws IOException {
        loseThePacksOf(data, frames.get(frames.size() - 2), piece);
        here.setRepairer(mender());

        assertThat(readAll()).containsExactlyElementsOf(frames);
        assertThat(here.holds(Frame.id(data))).isTrue();
    }

    @Test
    void whatIsGoneIsFetchedForNobodyWhoHasNoRightToIt() throws IOException {
        loseThePacksOf(data);
        here.setRepairer(mender());
        ClientVisibleFrames view = new ClientVisibleFrames(
                here.framesWithRepair(SESSION, FrameRepairer.Budget.unlimited(here)), List.of(), Optional.empty());

        assertThatThrownBy(() -> view.read(Frame.id(data))).isInstanceOf(StoreException.Missing.class);
        assertThat(here.holds(Frame.id(data))).isFalse();
    }

    @Test
    void damageAtBothSitesIsToldAndNothingIsMadeUp() throws IOException {
        here.setRepairer(mender());
        flipByteOf(data);
        there.damage(Frame.id(data), 8 * data.length / 2);

        assertThatThrownBy(this::readAll)
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining(Frame.id(data) + " in")
                .hasMessageContaining("damaged");
        assertThat(mender().repairPiece(Frame.id(piece))).containsExactly(Frame.id(data));
    }

    @Test
    void aPieceWhosePacksAreGoneIsMadeWhole() throws IOException {
        loseThePacksOf(data, frames.get(frames.size() - 2), piece);
        assertThat(here.holds(Frame.id(piece))).isFalse();

        assertThat(mender().repairPiece(Frame.id(piece))).isEmpty();

        assertThat(readAll()).containsExactlyElementsOf(frames);
    }

    /** Of a disk of 100 MB, of which clients leave 5. */
    private FrameRepairer withFree(long bytes) {
        return DamagedPacks.mender(sized(bytes), there);
    }

    private ChunkStore sized(long bytes) {
        ChunkStore.Usage usage = new ChunkStore.Usage(0, 0, 0, bytes, 100_000_000, 1_000);
        return (ChunkStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ChunkStore.class}, (_, method, arguments) -> {
                    try {
                        return method.getName().equals("usage") ? usage : method.invoke(here, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Test
    void damageIsMendedWhereClientsHaveNoRoomButNotInThatOfTheNode() throws IOException {
        for (byte[] damaged : List.of(data, piece)) {
            List<ChunkId> id = List.of(Frame.id(damaged));
            flipByteOf(damaged);
            assertThatThrownBy(() -> here.read(id.getFirst())).isInstanceOf(StoreException.Corrupt.class);

            assertThatThrownBy(() -> withFree(2_000_000).repair(id)).isInstanceOf(StoreException.Full.class);
            assertThat(withFree(3_000_000).repair(id)).isEmpty();
            assertThat(here.read(id.getFirst())).isEqualTo(damaged);
        }
    }

    @Test
    void aRestoreGoesOnWhereThereIsNoRoomForWhatIsGone() throws IOException {
        loseThePacksOf(data, frames.get(frames.size() - 2), piece);
        here.setRepairer(withFree(3_000_000));
        assertThat(readAll(sized(3_000_000))).containsExactlyElementsOf(frames);
        assertThat(here.holds(Frame.id(data))).isFalse();
        assertThatThrownBy(() -> withFree(3_000_000).repairPiece(Frame.id(piece)))
                .hasMessageContaining("no space to repair backup");
    }

    @Test
    void bytesOfAnotherChunkAreNotTaken() throws IOException {
        ChunkId absent = Samples.reference(5).id();
        FrameRepairer repairer =
                new FrameRepairer(here, (ids, sink) -> sink.accept(data), _ -> FrameRepairer.Budget.unlimited(here));
        int before = here.inventory().size();

        assertThat(repairer.repair(List.of(absent))).containsExactly(absent);
        assertThat(here.inventory()).hasSize(before);
    }

    @Test
    void aDeepPieceIsNotProvenAgainForEachLevel() throws IOException {
        List<byte[]> chain = DamagedPacks.chain(60);
        for (int i = 0; i < chain.size() - 1; i++) {
            byte[] frame = chain.get(i);
            there.append(SESSION, frame, 0, frame.length);
            if (i % 2 == 1) {
                here.append(SESSION, frame, 0, frame.length);
            }
        }
        assertThat(there.commitPiece(SESSION, chain.getLast())).isEmpty();
        AtomicInteger proofs = new AtomicInteger();
        ChunkStore counted = DamagedPacks.counting(ChunkStore.class, here, "commitPiece", proofs);

        assertThat(DamagedPacks.mender(counted, there).repairPiece(Frame.id(chain.getLast())))
                .isEmpty();

        assertThat(chain).allMatch(frame -> here.holds(Frame.id(frame)));
        assertThat(proofs).hasValueLessThan(5);
    }
}
