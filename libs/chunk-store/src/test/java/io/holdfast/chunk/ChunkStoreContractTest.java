package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkStore.TailEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What every chunk store promises. */
public abstract class ChunkStoreContractTest {
    protected ChunkStore store;
    protected ChunkSealer sealer;

    /** An empty store. */
    protected abstract ChunkStore create() throws Exception;

    /** Flips a bit in the stored bytes of this frame. */
    protected abstract void damage(ChunkId id) throws Exception;

    @BeforeEach
    void open() throws Exception {
        store = create();
        sealer = Samples.sealer();
    }

    @AfterEach
    void close() throws Exception {
        store.close();
        sealer.close();
    }

    private boolean append(byte[] frame) throws Exception {
        return store.append(Samples.SESSION, frame, 0, frame.length);
    }

    @Test
    void emptyStoreHoldsNothing() throws Exception {
        assertThat(store.durableEnd()).isEqualTo(LogPosition.START);
        assertThat(store.inventory()).isEmpty();
        assertThat(store.usage().frames()).isZero();
        assertThat(store.sync()).isEqualTo(LogPosition.START);
        ChunkId absent = ChunkId.of(new byte[32]);
        assertThat(store.holds(absent)).isFalse();
        assertThatThrownBy(() -> store.read(absent))
                .isInstanceOf(StoreException.Missing.class)
                .hasMessageContaining(absent.toString());
    }

    @Test
    void whatIsNotSyncedIsNotVisible() throws Exception {
        byte[] frame = Samples.dataFrame(sealer, 1, 1000);
        ChunkId id = Samples.id(frame);
        assertThat(append(frame)).isTrue();
        assertThat(store.holds(id)).isFalse();
        assertThat(store.missing(Samples.SESSION, List.of(id)).get(0)).isTrue();
        assertThat(store.inventory()).isEmpty();
        assertThatThrownBy(() -> store.read(id)).isInstanceOf(StoreException.Missing.class);
        LogPosition end = store.sync();
        assertThat(store.holds(id)).isTrue();
        assertThat(store.read(id)).isEqualTo(frame);
        assertThat(end).isEqualTo(store.durableEnd());
        assertThat(store.inventory()).singleElement().satisfies(t -> {
            assertThat(t.id()).isEqualTo(id);
            assertThat(t.kind()).isEqualTo(FrameKind.DATA);
            assertThat(t.frameBytes()).isEqualTo(frame.length);
            assertThat(t.after()).isEqualTo(end);
            assertThat(t.damage()).isEmpty();
        });
    }

    @Test
    void sameIdIsKeptOnce() throws Exception {
        byte[] first = Samples.dataFrame(sealer, 1, 1000);
        byte[] again;
        try (ChunkSealer other = new ChunkSealer(Samples.keys(new UUID(8, 8), 8))) {
            again = Samples.dataFrame(other, 1, 1000);
        }
        assertThat(again).isEqualTo(first); // another client of the domain
        assertThat(append(first)).isTrue();
        assertThat(append(again)).isFalse();
        store.sync();
        assertThat(append(again)).isFalse();
        store.sync();
        assertThat(store.read(Samples.id(first))).isEqualTo(first);
        assertThat(store.inventory()).hasSize(1);
        assertThat(store.usage().frameBytes()).isEqualTo(first.length);
    }

    @Test
    void appendTakesARangeAndKeepsNoArray() throws Exception {
        byte[] frame = Samples.dataFrame(sealer, 1, 500);
        byte[] padded = new byte[frame.length + 20];
        System.arraycopy(frame, 0, padded, 10, frame.length);
        store.append(Samples.SESSION, padded, 10, frame.length);
        java.util.Arrays.fill(padded, (byte) 0);
        store.sync();
        assertThat(store.read(Samples.id(frame))).isEqualTo(frame);
    }

    @Test
    void refusesWhatIsNoFrame() throws Exception {
        byte[] frame = Samples.dataFrame(sealer, 1, 500);
        for (int cut : new int[] {0, 3, 31, frame.length - 1}) {
            assertThatThrownBy(() -> store.append(Samples.SESSION, frame, 0, cut))
                    .isInstanceOf(StoreException.Corrupt.class);
        }
        byte[] piece = Samples.piece(Samples.reference(1)).frame();
        assertThatThrownBy(() -> append(piece))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("commitPiece");
        store.sync();
        assertThat(store.inventory()).isEmpty();
    }

    @Test
    void missingAnswersPerPosition() throws Exception {
        List<ChunkId> ids = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            byte[] frame = Samples.dataFrame(sealer, i, 50);
            ids.add(Samples.id(frame));
            if (i % 3 == 0) {
                append(frame);
            }
        }
        store.sync();
        BitSet missing = store.missing(Samples.SESSION, ids);
        for (int i = 0; i < 100; i++) {
            assertThat(missing.get(i)).isEqualTo(i % 3 != 0);
        }
        store.release(Samples.SESSION);
    }

    @Test
    void tailGivesTheLogInOrderFromAnyPosition() throws Exception {
        List<ChunkId> order = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            byte[] frame = Samples.dataFrame(sealer, i, 20 * i + 1);
            order.add(Samples.id(frame));
            append(frame);
        }
        store.sync();
        List<TailEntry> all = store.inventory();
        assertThat(all).extracting(TailEntry::id).isEqualTo(order);
        assertThat(all.get(49).after()).isEqualTo(store.durableEnd());
        for (int i = 0; i < 50; i++) {
            List<TailEntry> rest = store.tail(all.get(i).after(), 7);
            assertThat(rest).isEqualTo(all.subList(i + 1, Math.min(50, i + 8)));
            assertThat(store.measureRange(all.get(i).after(), all.get(44).after()))
                    .isEqualTo(new ChunkStore.LogRange(
                            Math.max(0, 44 - i),
                            all.subList(Math.min(45, i + 1), 45).stream()
                                    .mapToLong(TailEntry::frameBytes)
                                    .sum()));
        }
        assertThat(store.tail(LogPosition.START, 1)).isEqualTo(all.subList(0, 1));
    }

    @Test
    void pieceNeedsItsWholeManifest() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(5, 20);
        byte[] piece = frames.getLast();
        ChunkId root = PieceHeader.parse(piece).root();
        assertThat(store.commitPiece(Samples.SESSION, piece)).containsExactly(root);
        Set<ChunkId> leftOut = new HashSet<>();
        for (int i = 0; i < frames.size() - 1; i++) {
            if (i == 3 || i == 17) {
                leftOut.add(Samples.id(frames.get(i)));
            } else {
                append(frames.get(i));
            }
        }
        assertThat(store.commitPiece(Samples.SESSION, piece)).containsExactlyInAnyOrderElementsOf(leftOut);
        assertThat(store.holds(Samples.id(piece))).isFalse();
        append(frames.get(3));
        append(frames.get(17));
        assertThat(store.commitPiece(Samples.SESSION, piece)).isEmpty();
        assertThat(store.holds(Samples.id(piece))).isTrue();
        assertThat(store.holdsPiece(Samples.id(piece))).isTrue();
        assertThat(store.holdsPiece(Samples.id(frames.get(3)))).isFalse();
        assertThat(store.commitPiece(Samples.SESSION, piece)).isEmpty();
        assertThat(store.pieces()).extracting(TailEntry::id).containsExactly(Samples.id(piece));
        assertThat(PieceHeader.parse(store.read(Samples.id(piece)))).isEqualTo(PieceHeader.parse(piece));
        assertThat(store.inventory().getLast().id()).isEqualTo(Samples.id(piece));
    }

    @Test
    void pieceTellsAtMostTenThousandMissing() throws Exception {
        List<ChunkId> children = new ArrayList<>();
        List<ChunkId> nodes = new ArrayList<>();
        for (int n = 0; n < 2; n++) {
            children.clear();
            for (int i = 0; i < 8000; i++) {
                children.add(ChunkId.of(Samples.bytes(n * 8000L + i, 32)));
            }
            nodes.add(node(children));
        }
        ChunkId root = node(nodes);
        assertThat(store.commitPiece(
                        Samples.SESSION,
                        Samples.piece(Reference.of(root, new byte[32])).frame()))
                .hasSize(10_000)
                .doesNotHaveDuplicates();
    }

    private ChunkId node(List<ChunkId> children) throws Exception {
        ChunkSealer.Sealed node = sealer.node(new byte[] {1}, children);
        append(node.frame());
        return node.reference().id();
    }

    @Test
    void pieceRefusesARootThatIsNoNode() throws Exception {
        ChunkSealer.Sealed chunk = sealer.data(new byte[10], 0, 10);
        byte[] data = chunk.frame();
        append(data);
        assertThatThrownBy(() -> store.commitPiece(
                        Samples.SESSION, Samples.piece(chunk.reference()).frame()))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("not a NODE");
        assertThatThrownBy(() -> store.commitPiece(Samples.SESSION, data)).isInstanceOf(StoreException.Corrupt.class);
    }

    @Test
    void damageIsNamedCountsAsMissingAndIsRepairedBySendingAgain() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(5, 3);
        for (byte[] frame : frames.subList(0, frames.size() - 1)) {
            append(frame);
        }
        store.sync();
        assertThat(store.commitPiece(Samples.SESSION, frames.getLast())).isEmpty();
        byte[] victim = frames.get(1);
        ChunkId id = Samples.id(victim);
        damage(id);
        assertThatThrownBy(() -> store.read(id))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining(id.toString())
                .hasMessageContaining("offset")
                .hasMessageContaining("pack");
        assertThat(store.holds(id)).isFalse();
        assertThat(store.missing(Samples.SESSION, List.of(id)).get(0)).isTrue();
        assertThat(store.inventory())
                .filteredOn(t -> t.id().equals(id))
                .singleElement()
                .satisfies(t -> assertThat(t.damage()).isPresent());
        // A proof made before the damage does not count any more.
        byte[] other = Samples.pieceFrames(5, 3).getLast();
        assertThat(store.commitPiece(Samples.SESSION, other)).containsExactly(id);
        assertThat(append(victim)).isTrue();
        store.sync();
        assertThat(store.read(id)).isEqualTo(victim);
        assertThat(store.commitPiece(Samples.SESSION, other)).isEmpty();
    }

    @Test
    void damagedNodeStopsACommitAndIsThenMissing() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(5, 3);
        for (byte[] frame : frames.subList(0, frames.size() - 1)) {
            append(frame);
        }
        store.sync();
        ChunkId node = Samples.id(frames.get(3));
        damage(node);
        byte[] piece = frames.getLast();
        assertThatThrownBy(() -> store.commitPiece(Samples.SESSION, piece))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining(node.toString());
        assertThat(store.commitPiece(Samples.SESSION, piece)).containsExactly(node);
    }

    @Test
    void manySessionsAppendTheSameAndOtherChunksAtOnce() throws Exception {
        int threads = 6;
        int each = 120;
        Set<ChunkId> expected = ConcurrentHashMap.newKeySet();
        AtomicInteger fresh = new AtomicInteger();
        try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
            List<Future<?>> running = new ArrayList<>();
            for (int t = 0; t < threads; t++) {
                int thread = t;
                running.add(pool.submit(() -> {
                    UUID session = new UUID(1, thread);
                    try (ChunkSealer own = Samples.sealer()) {
                        for (int i = 0; i < each; i++) {
                            // Two of three are shared by all threads.
                            long n = i % 3 == 0 ? thread * 10_000L + i : i;
                            byte[] frame = Samples.dataFrame(own, n, 300);
                            ChunkId id = Samples.id(frame);
                            expected.add(id);
                            if (store.append(session, frame, 0, frame.length)) {
                                fresh.incrementAndGet();
                            }
                            if (i % 5 == 0) {
                                store.sync();
                                assertThat(store.holds(id)).isTrue();
                                store.read(id);
                            }
                        }
                        store.sync();
                    }
                    store.release(session);
                    return null;
                }));
            }
            for (Future<?> done : running) {
                done.get();
            }
        }
        assertThat(fresh.get()).isEqualTo(expected.size());
        assertThat(store.inventory()).hasSize(expected.size());
        for (ChunkId id : expected) {
            assertThat(Samples.id(store.read(id))).isEqualTo(id);
        }
    }

    private static final UUID OTHER = new UUID(9, 9);

    private List<byte[]> committed(long seed, int files) throws Exception {
        List<byte[]> frames = Samples.pieceFrames(seed, files);
        for (byte[] frame : frames.subList(0, frames.size() - 1)) {
            append(frame);
        }
        assertThat(store.commitPiece(Samples.SESSION, frames.getLast())).isEmpty();
        return frames;
    }

    private void send(ClientVisibleFrames view, byte[] frame) throws Exception {
        view.append(frame, 0, frame.length);
        store.sync();
    }

    /** A commit does not sync, so a view must know no frame that is not durable. */
    @Test
    void aViewKnowsAFrameThatItSentOnceThatIsDurable() throws Exception {
        List<byte[]> frames = new ArrayList<>(Samples.pieceFrames(7, 1));
        byte[] piece = frames.removeLast();
        ClientVisibleFrames view = new ClientVisibleFrames(store.frames(OTHER), List.of(), Optional.empty());
        for (byte[] frame : frames) {
            view.append(frame, 0, frame.length);
        }
        List<ChunkId> ids = frames.stream().map(Samples::id).toList();
        assertThat(view.missing(ids).cardinality()).isEqualTo(ids.size());
        assertThat(view.commit(piece)).containsExactly(PieceHeader.parse(piece).root());
        store.sync();
        assertThat(view.missing(ids).isEmpty()).isTrue();
        assertThat(view.commit(piece)).isEmpty();
    }

    @Test
    void aViewKnowsItsPiecesAndWhatItSentAndNothingElse() throws Exception {
        List<byte[]> own = committed(5, 20);
        List<byte[]> others = committed(6, 20);
        ClientVisibleFrames view =
                new ClientVisibleFrames(store.frames(OTHER), List.of(Samples.id(own.getLast())), Optional.empty());
        List<ChunkId> ids = own.stream().map(Samples::id).toList();
        assertThat(view.missing(ids).isEmpty()).isTrue();
        List<ChunkId> foreign = others.stream().map(Samples::id).toList();
        assertThat(view.missing(foreign).cardinality()).isEqualTo(foreign.size());
        byte[] sent = others.getFirst();
        send(view, sent);
        assertThat(view.missing(List.of(Samples.id(sent))).isEmpty()).isTrue();
        assertThat(view.missing(List.of(Samples.id(others.get(1)))).isEmpty()).isFalse();
        assertThat(store.inventory()).hasSize(own.size() + others.size()); // stored once
    }

    /** A pin takes time, which would tell that somebody has the file; and it would keep it from deletion. */
    @Test
    void whatOthersHaveIsNotPinnedByAskingForIt() throws Exception {
        List<ChunkId> foreign = committed(6, 20).stream().map(Samples::id).toList();
        ClientVisibleFrames.Frames frames = new ClientVisibleFrames.ForwardingFrames(store.frames(OTHER)) {
            @Override
            public int number(ChunkId id) {
                throw new AssertionError("pinned " + id);
            }
        };
        ClientVisibleFrames view = new ClientVisibleFrames(frames, List.of(), Optional.empty());
        assertThat(view.addPieces(foreign, of(OTHER)).isEmpty()).isTrue();
        assertThat(view.missing(foreign).cardinality()).isEqualTo(foreign.size());
        assertThatThrownBy(() -> view.read(foreign.getFirst())).isInstanceOf(StoreException.Missing.class);
    }

    @Test
    void aViewCommitsOnlyWhatItSentOrKnew() throws Exception {
        List<byte[]> others = committed(6, 20);
        ClientVisibleFrames view = new ClientVisibleFrames(store.frames(OTHER), List.of(), Optional.empty());
        byte[] piece = others.getLast();
        // All of it is in the store, and none of it is told.
        assertThat(view.commit(piece)).containsExactly(PieceHeader.parse(piece).root());
        List<byte[]> nodes = others.subList(20, others.size() - 1);
        for (byte[] node : nodes) {
            send(view, node);
        }
        assertThat(view.commit(piece))
                .containsExactlyInAnyOrderElementsOf(
                        others.subList(0, 20).stream().map(Samples::id).toList());
        for (byte[] data : others.subList(0, 20)) {
            send(view, data);
        }
        assertThat(view.commit(piece)).isEmpty();
    }

    @Test
    void aWalkThatBrokeOffProvesNothing() throws Exception {
        byte[] piece = committed(5, 3).getLast();
        ChunkId root = PieceHeader.parse(piece).root();
        AtomicInteger reads = new AtomicInteger();
        ClientVisibleFrames.Frames frames = new ClientVisibleFrames.ForwardingFrames(store.frames(OTHER)) {
            @Override
            public byte[] read(ChunkId id) throws IOException {
                if (id.equals(root) && reads.getAndIncrement() == 0) {
                    throw new IOException("Input/output error");
                }
                return super.read(id);
            }
        };
        ClientVisibleFrames view = new ClientVisibleFrames(frames, List.of(Samples.id(piece)), Optional.empty());
        assertThatThrownBy(() -> view.missing(List.of(root))).isInstanceOf(IOException.class);
        assertThat(view.commit(piece)).isNotEmpty();
    }

    @Test
    void aViewReadsFromItsPiecesDownwards() throws Exception {
        List<byte[]> own = committed(5, 3);
        List<byte[]> others = committed(6, 3);
        ClientVisibleFrames view =
                new ClientVisibleFrames(store.frames(OTHER), List.of(Samples.id(own.getLast())), Optional.empty());
        for (byte[] frame : List.of(others.getLast(), others.getFirst(), own.getFirst())) {
            assertThatThrownBy(() -> view.read(Samples.id(frame))).isInstanceOf(StoreException.Missing.class);
        }
        for (int i = own.size() - 1; i >= 0; i--) {
            assertThat(view.read(Samples.id(own.get(i)))).isEqualTo(own.get(i));
        }
        assertThatThrownBy(() -> view.read(Samples.id(others.getFirst()))).isInstanceOf(StoreException.Missing.class);
    }

    @Test
    void aClientMayNameItsOwnPiecesAlone() throws Exception {
        List<byte[]> own = committed(5, 3);
        ChunkId piece = Samples.id(own.getLast());
        ChunkId data = Samples.id(own.getFirst());
        ClientVisibleFrames view = new ClientVisibleFrames(store.frames(OTHER), List.of(), Optional.empty());
        List<ChunkId> named = List.of(data, piece, ChunkId.of(new byte[32]));
        assertThat(view.addPieces(named, of(OTHER)).isEmpty()).isTrue();
        assertThat(view.missing(List.of(data)).isEmpty()).isFalse();
        assertThat(view.addPieces(named, of(Samples.CLIENT)).stream()).containsExactly(1);
        assertThat(view.missing(List.of(data)).isEmpty()).isTrue();
    }

    @Test
    void whatWasDamagedIsMissingInAViewToo() throws Exception {
        List<byte[]> own = committed(5, 3);
        ChunkId lost = Samples.id(own.get(1));
        ClientVisibleFrames view =
                new ClientVisibleFrames(store.frames(OTHER), List.of(Samples.id(own.getLast())), Optional.empty());
        assertThat(view.missing(List.of(lost)).isEmpty()).isTrue();
        damage(lost);
        assertThatThrownBy(() -> store.read(lost)).isInstanceOf(StoreException.Corrupt.class);
        assertThat(view.missing(List.of(lost)).isEmpty()).isFalse();
        assertThat(view.commit(own.getLast())).containsExactly(lost);
        byte[] again = own.get(1);
        send(view, again);
        assertThat(view.commit(own.getLast())).isEmpty();
    }

    private static Predicate<PieceHeader> of(UUID client) {
        return header -> header.record().client().equals(client);
    }
}
