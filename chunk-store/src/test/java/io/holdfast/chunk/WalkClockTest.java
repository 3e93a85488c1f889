package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.gc.FrameSet;
import io.holdfast.chunk.memory.MemoryChunkStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client names a guess in its manifest, and never sends it. By a clock on which a look that finds something takes longer. */
class WalkClockTest {
    private static final int NODES = 20;

    private final MemoryChunkStore store = new MemoryChunkStore(UUID.randomUUID());
    private final Sealer sealer = Samples.sealer();
    private final List<ChunkId> looked = new ArrayList<>();
    private final List<List<ChunkId>> fetched = new ArrayList<>();
    private final List<ChunkId> noNodes = new ArrayList<>();
    private final List<ChunkId> pinned = new ArrayList<>();
    private long now;
    private long waited;
    private int blurs;
    private int tables = 1;
    private final ClientView.Frames frames =
            new ClientView.LentOn(store.frames(Samples.SESSION)) {
                @Override
                public int find(ChunkId id) {
                    int number = super.find(id);
                    looked.add(id);
                    now += number < 0 ? 200 : 230;
                    return number;
                }

                @Override
                public int number(ChunkId id) {
                    pinned.add(id);
                    return super.number(id);
                }

                @Override
                public int tables() {
                    return tables;
                }

                @Override
                public void blur() {
                    blurs++;
                }

                @Override
                public boolean mayBeNode(ChunkId id) {
                    return !noNodes.contains(id);
                }

                @Override
                public void ahead(List<ChunkId> ids) {
                    fetched.add(ids);
                }
            };
    private final ClientView view =
            new ClientView(
                    frames, List.of(), Optional.empty(), new Pace(() -> now, this::waitUntil));

    private void waitUntil(long due) {
        assertThat(Thread.holdsLock(view)).isTrue();
        waited += due - now;
        now = due;
    }

    @AfterEach
    void close() {
        sealer.close();
    }

    /** A file of eight chunks, which somebody else has backed up or not. */
    private List<ChunkId> guess(boolean held) throws IOException {
        List<byte[]> file =
                IntStream.range(0, 8)
                        .mapToObj(i -> Samples.dataFrame(sealer, held ? i : 8 + i, 9))
                        .toList();
        for (byte[] frame : held ? file : List.<byte[]>of()) {
            store.append(Samples.SESSION, frame, 0, frame.length);
        }
        store.sync();
        return file.stream().map(Samples::id).toList();
    }

    private Reference send(Sealer.Sealed sealed) throws IOException {
        FrameSet numbers = new FrameSet();
        numbers.add(view.append(sealed.frame(), 0, sealed.frame().length));
        store.sync();
        view.acknowledge(numbers);
        return sealed.reference();
    }

    /** Sends a manifest in which many nodes name the same. */
    private Reference naming(List<ChunkId> ids) throws IOException {
        List<ChunkId> nodes = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            nodes.add(send(sealer.node(new byte[] {(byte) i}, ids)).id());
        }
        return send(sealer.node(new byte[1], nodes));
    }

    private List<ChunkId> prove(Reference root, boolean owns) throws IOException {
        var question = new ShareProof.Question(_ -> owns, Samples.SESSION, new BitSet());
        return view.prove(root.id(), question).missing();
    }

    /** Where many tables are asked, a look takes about as long as the step for one. */
    @Test
    void theStepGrowsWithTheIndex() throws Exception {
        tables = 12;
        view.missing(guess(true));
        assertThat(now).isEqualTo(8 * (Pace.ID_NANOS + 11 * Pace.TABLE_NANOS));
    }

    @Test
    void everyAnswerAboutAGuessIsBlurred() throws Exception {
        List<ChunkId> guess = guess(true);
        Reference root = naming(guess);
        view.missing(guess);
        view.add(Samples.CLIENT, guess);
        view.commit(Samples.piece(root).frame());
        prove(root, true);
        assertThat(blurs).isEqualTo(4);
    }

    @Test
    void aCommitAndAProofTakeAsLongWhoeverHasWhatTheyLack() throws Exception {
        List<Long> commits = new ArrayList<>();
        List<Long> proofs = new ArrayList<>();
        for (boolean held : List.of(true, false)) {
            List<ChunkId> guess = guess(held);
            Reference root = naming(guess);
            now = 0;
            assertThat(view.commit(Samples.piece(root).frame())).isEqualTo(guess);
            commits.add(now);
            now = 0;
            assertThat(prove(root, true)).isEqualTo(guess);
            proofs.add(now);
            assertThat(Collections.frequency(looked, guess.getFirst())).isEqualTo(2);
        }
        assertThat(commits.getFirst()).isEqualTo(commits.getLast());
        assertThat(proofs.getFirst()).isEqualTo(proofs.getLast());
    }

    /** Within the view's monitor: a read that waits for it would else time the looks. */
    @Test
    void soDoQuestionsAboutChunksAndPieces() throws Exception {
        List<Long> took = new ArrayList<>();
        for (boolean held : List.of(true, false)) {
            List<ChunkId> guess = guess(held);
            now = 0;
            assertThat(view.missing(guess).cardinality()).isEqualTo(guess.size());
            assertThat(view.add(Samples.SESSION, guess).isEmpty()).isTrue();
            took.add(now);
        }
        assertThat(took).containsOnly(2 * 8 * Pace.ID_NANOS);
    }

    @Test
    void soDoesAWalkThatItEndsByAnError() throws Exception {
        List<Long> proofs = new ArrayList<>();
        for (boolean held : List.of(true, false)) {
            List<ChunkId> guess = guess(held);
            Reference root = naming(guess);
            var question =
                    new ShareProof.Question(
                            id -> {
                                if (id.equals(guess.getLast())) {
                                    throw new IllegalStateException("cancelled");
                                }
                                return true;
                            },
                            Samples.SESSION,
                            new BitSet());
            now = 0;
            assertThatThrownBy(() -> view.prove(root.id(), question)).hasMessage("cancelled");
            proofs.add(now);
        }
        assertThat(proofs.getFirst()).isEqualTo(proofs.getLast());
    }

    /** It may still have a copy, as after the pool has changed. */
    @Test
    void aMemberTakesAsLongWhetherOrNotItHasAnothersChunks() throws Exception {
        List<Long> proofs = new ArrayList<>();
        List<Long> views = new ArrayList<>();
        for (boolean held : List.of(true, false)) {
            Reference root = naming(guess(held));
            now = 0;
            assertThat(prove(root, false)).isEmpty();
            proofs.add(now);

            byte[] piece = Samples.piece(root).frame();
            frames.appendPiece(piece);
            var pool = new ClientView.InPool(_ -> true, _ -> false, new ReentrantLock());
            Pace pace = new Pace(() -> now, due -> now = due);
            ClientView next =
                    new ClientView(frames, List.of(Frame.id(piece)), Optional.of(pool), pace);
            now = 0;
            assertThat(next.missing(List.of(root.id())).isEmpty()).isTrue();
            views.add(now);
        }
        assertThat(proofs.getFirst()).isEqualTo(proofs.getLast());
        assertThat(views.getFirst()).isEqualTo(views.getLast());
    }

    @Test
    void andNeitherLooksNorWaitsForWhatItKnowsToBeNoNode() throws Exception {
        noNodes.addAll(guess(true));
        assertThat(prove(naming(noNodes), false)).isEmpty();
        assertThat(looked).doesNotContainAnyElementsOf(noNodes);
        assertThat(waited).isZero();
    }

    @Test
    void aWholePieceDoesNotWait() throws Exception {
        Reference root = naming(List.of(send(sealer.data(new byte[9], 0, 9)).id()));
        assertThat(prove(root, true)).isEmpty();
        assertThat(view.commit(Samples.piece(root).frame())).isEmpty();
        assertThat(waited).isZero();
    }

    /** Such a look is not padded, and is not quite as long for a chunk that somebody had first. */
    @Test
    void aGuessThatWasSentIsLookedForOnceHoweverManyNodesNameIt() throws Exception {
        ChunkId guess = send(sealer.data(new byte[9], 0, 9)).id();
        Reference root = naming(List.of(guess));
        byte[] piece = Samples.piece(root).frame();
        assertThat(prove(root, true)).isEmpty();
        assertThat(view.commit(piece)).isEmpty();
        assertThat(Collections.frequency(pinned, guess)).isEqualTo(2);

        ClientView next = new ClientView(frames, List.of(Frame.id(piece)));
        next.readManifest(Frame.id(piece));
        byte[] top = next.readManifest(root.id());
        for (ChunkId node : Frame.parse(top, 0, top.length).children()) {
            next.readManifest(node);
        }
        assertThat(next.missing(List.of(root.id())).isEmpty()).isTrue();
        assertThat(Collections.frequency(pinned, guess)).isEqualTo(4);
    }

    @Test
    void aQuestionAboutItTakesAStepToFindItAndOneToPinIt() throws Exception {
        ChunkId guess = send(sealer.data(new byte[9], 0, 9)).id();
        now = 0;
        assertThat(view.missing(Collections.nCopies(100, guess)).isEmpty()).isTrue();
        assertThat(now).isEqualTo(2 * Pace.ID_NANOS);
    }

    /** Else a restore puts a guess before its own chunks, and sees by the clock whether they are fetched. */
    @Test
    void nothingIsFetchedAheadForAGuessWhoeverHasIt() throws Exception {
        var pool = new ClientView.InPool(_ -> true, _ -> true, new ReentrantLock());
        ClientView restore = new ClientView(frames, List.of(), Optional.of(pool));
        restore.ahead(guess(true));
        restore.ahead(guess(false));
        assertThat(fetched).isEmpty();
    }
}
