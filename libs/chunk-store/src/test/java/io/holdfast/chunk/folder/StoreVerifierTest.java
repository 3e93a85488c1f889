package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.chunk.gc.StoreVerifier.Progress;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two pieces without a common chunk, in small packs, and another store that has them, too. */
@Tag("slow")
class StoreVerifierTest {
    private static final UUID SESSION = UUID.randomUUID();

    @TempDir
    Path folder;

    private final MemoryChunkStore there = new MemoryChunkStore(UUID.randomUUID());
    private final List<byte[]> first = Samples.pieceFrames(1, 100);
    private final List<byte[]> second = Samples.pieceFrames(2, 100);
    private final ChunkId one = Frame.id(first.getLast());
    private final ChunkId two = Frame.id(second.getLast());
    private FolderChunkStore here;
    private StoreVerifier verifier;

    @BeforeEach
    void twoStoresWithTwoPieces() throws IOException {
        here = FolderChunkStore.open(folder, new FolderChunkStore.Options(4096));
        for (var store : List.of(here, there)) {
            for (List<byte[]> piece : List.of(first, second)) {
                for (byte[] frame : piece.subList(0, piece.size() - 1)) {
                    store.append(SESSION, frame, 0, frame.length);
                }
                assertThat(store.commitPiece(SESSION, piece.getLast())).isEmpty();
            }
            store.release(SESSION);
        }
        verifier = new StoreVerifier(here, mender(), () -> Set.of(one, two));
    }

    @AfterEach
    void close() throws IOException {
        verifier.close();
        here.close();
    }

    private FrameRepairer mender() {
        return DamagedPacks.mender(here, there);
    }

    private Progress verify(Collection<ChunkId> pieces, boolean heals) throws Exception {
        UUID run = UUID.randomUUID();
        return Waits.await().until(() -> verifier.verify(run, pieces, heals).orElseThrow(), Progress::ended);
    }

    private Path packOf(byte[] frame) throws IOException {
        return DamagedPacks.packOf(folder, frame);
    }

    private void flipByteOf(byte[] frame) throws IOException {
        DamagedPacks.flipByteOf(folder, frame);
    }

    @Test
    void aSoundStoreIsReadToItsEnd() throws Exception {
        Progress all = verify(List.of(), false);

        assertThat(all.problem()).isEmpty();
        assertThat(all.found()).isZero();
        assertThat(all.pieces()).isEmpty();
        assertThat(all.frames()).isEqualTo(first.size() + second.size());
        assertThat(all.bytes()).isEqualTo(all.allBytes()).isPositive();
    }

    @Test
    void whatIsDamagedIsToldWithItsPieceAndStaysSo() throws Exception {
        flipByteOf(second.get(50));

        Progress all = verify(List.of(), false);
        assertThat(all.found()).isEqualTo(1);
        assertThat(all.left()).isEqualTo(1);
        assertThat(all.pieces()).containsExactly(two);

        Progress healed = verify(List.of(), true);
        assertThat(healed.found()).isEqualTo(1);
        assertThat(healed.left()).isZero();
        assertThat(healed.pieces()).isEmpty();
        assertThat(here.read(Frame.id(second.get(50)))).isEqualTo(second.get(50));
        assertThat(verify(List.of(), false).found()).isZero();

        verifier.close();
        here.close();
        here = FolderChunkStore.open(folder, new FolderChunkStore.Options(4096));
        verifier = new StoreVerifier(here, mender(), () -> Set.of(one, two));
        assertThat(verify(List.of(), false).found()).as("after a restart").isZero();
    }

    @Test
    void aPieceThatNobodyExpectsIsPutBackToo() throws Exception {
        verifier.close();
        verifier = new StoreVerifier(here, mender(), Set::of);
        flipByteOf(second.getLast());
        flipByteOf(second.get(50));

        Progress healed = verify(List.of(), true);

        assertThat(healed.problem()).isEmpty();
        assertThat(healed.found()).isEqualTo(2);
        assertThat(healed.left()).isZero();
        assertThat(here.read(two)).isEqualTo(second.getLast());
    }

    @Test
    void damageAtBothSitesIsLeft() throws Exception {
        flipByteOf(second.get(50));
        flipByteOf(first.get(50));
        there.damage(Frame.id(second.get(50)), 80);

        Progress all = verify(List.of(), true);

        assertThat(all.found()).isEqualTo(2);
        assertThat(all.left()).isEqualTo(1);
        assertThat(all.pieces()).containsExactly(two);
        assertThat(all.problem()).isEmpty();
    }

    @Test
    void onePieceIsReadAloneWithAllItsBytes() throws Exception {
        flipByteOf(second.get(50));

        Progress sound = verify(List.of(one), false);
        assertThat(sound.found()).isZero();
        assertThat(sound.frames()).isEqualTo(first.size());

        Progress hurt = verify(List.of(two), false);
        assertThat(hurt.found()).isEqualTo(1);
        assertThat(hurt.pieces()).containsExactly(two);
    }

    @Test
    void aPieceThatShouldBeHereAndIsNotIsMissed() throws Exception {
        ChunkId absent = Frame.id(Samples.pieceFrames(3, 10).getLast());

        Progress all = verify(List.of(absent), true);

        assertThat(all.left()).isEqualTo(1);
        assertThat(all.pieces()).containsExactly(absent);
    }

    /** A sector that cannot be read any more: {@code /proc/self/mem} answers so at these offsets. */
    @Test
    void whatTheDiskCannotReadIsDamagedAndIsPutBack() throws Exception {
        Path pack = packOf(first.get(50));
        Files.delete(pack);
        Files.createSymbolicLink(pack, Path.of("/proc/self/mem"));

        Progress all = verify(List.of(), true);

        assertThat(all.problem()).isEmpty();
        assertThat(all.found()).isPositive();
        assertThat(all.left()).isZero();
        assertThat(here.read(Frame.id(first.get(50)))).isEqualTo(first.get(50));
    }

    @Test
    void anotherOrderWaitsAndTheSameOneJoins() throws Exception {
        List<UUID> runs = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            runs.add(UUID.randomUUID());
        }
        java.util.concurrent.CountDownLatch go = new java.util.concurrent.CountDownLatch(1);
        try (StoreVerifier slow = new StoreVerifier(here, mender(), () -> {
            try {
                go.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            return Set.of();
        })) {
            assertThat(slow.verify(runs.get(0), List.of(), false)).isPresent();
            assertThat(slow.verify(runs.get(1), List.of(one), false)).isEmpty();
            assertThat(slow.verify(runs.get(2), List.of(), false)).isPresent();
            go.countDown();
            Waits.await()
                    .until(() -> slow.verify(runs.get(2), List.of(), false)
                            .orElseThrow()
                            .ended());
            assertThat(slow.verify(runs.get(0), List.of(), false).orElseThrow().ended())
                    .isTrue();
        }
    }

    @Test
    void sealedPacksThatAreRemovedOrReplacedAfterAReadAreMissedAndPutBack() throws Exception {
        assertThat(verify(List.of(), false).found()).isZero();
        Files.delete(packOf(first.get(50)));
        Path replaced = packOf(second.get(50));
        byte[] zeros = new byte[(int) Files.size(replaced)];
        Files.delete(replaced);
        Files.write(replaced, zeros);

        assertThat(verify(List.of(one, two), false).pieces()).containsExactlyInAnyOrder(one, two);
        Progress healed = verify(List.of(), true);
        assertThat(healed.left()).isZero();
        assertThat(healed.problem()).isEmpty();
    }

    @Test
    void aStoreWhoseOpenPackIsRemovedHasFailed() throws Exception {
        assertThat(verify(List.of(), false).found()).isZero();
        Files.delete(packOf(second.getLast()));

        Progress all = verify(List.of(), true);
        assertThat(all.pieces()).containsExactly(two);
        assertThat(all.problem()).contains("was removed", "start its server again");
        assertThat(verify(List.of(one), false).problem()).isEqualTo(all.problem());
    }

    @Test
    void aStoreWhoseOpenPackIsCutHasFailed() throws Exception {
        Files.write(packOf(second.getLast()), new byte[0]);

        assertThat(verify(List.of(), false).problem()).contains("was cut");
    }

    @Test
    void damageAtTheBottomOfADeepManifestHurtsEveryPieceAboveIt() throws Exception {
        List<ChunkId> pieces = new ArrayList<>();
        byte[] bottom;
        try (ChunkSealer sealer = Samples.sealer()) {
            bottom = Samples.dataFrame(sealer, 77, 500);
            here.append(SESSION, bottom, 0, bottom.length);
            ChunkId below = Frame.id(bottom);
            for (int level = 1; level <= 300; level++) {
                ChunkSealer.Sealed node = sealer.node(new byte[1], List.of(below));
                here.append(SESSION, node.frame(), 0, node.frame().length);
                below = Frame.id(node.frame());
                if (level % 100 == 0) {
                    byte[] piece = Samples.piece(node.reference()).frame();
                    assertThat(here.commitPiece(SESSION, piece)).isEmpty();
                    pieces.add(Frame.id(piece));
                }
            }
        }
        List<ChunkId> asked = new ArrayList<>(pieces);
        asked.add(one);
        assertThat(verify(asked, false).pieces()).isEmpty();
        flipByteOf(bottom);
        assertThat(verify(asked, false).pieces()).containsExactlyInAnyOrderElementsOf(pieces);
    }

    @Test
    void aHurtChainThatLiesUpsideDownIsReadAFewTimes() throws Exception {
        List<byte[]> chain = DamagedPacks.chain(200);
        for (byte[] frame : chain.reversed().subList(1, chain.size())) {
            here.append(SESSION, frame, 0, frame.length);
        }
        List<byte[]> headers = List.of(chain.getLast(), DamagedPacks.chain(100).getLast());
        for (byte[] header : headers) {
            assertThat(here.commitPiece(SESSION, header)).isEmpty();
        }
        flipByteOf(chain.getFirst());
        AtomicInteger reads = new AtomicInteger();
        verifier = new StoreVerifier(
                DamagedPacks.counting(CollectableStore.class, here, "read", reads), mender(), Set::of);
        List<ChunkId> both = headers.stream().map(Frame::id).toList();

        assertThat(verify(both, false).pieces()).containsExactlyInAnyOrderElementsOf(both);
        assertThat(reads).hasValueLessThan(10 * chain.size());
    }
}
