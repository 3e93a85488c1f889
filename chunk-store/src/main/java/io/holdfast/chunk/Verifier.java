package io.holdfast.chunk;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a store, or some of its pieces, through when somebody asks for it, and says what is not whole. It
 * goes as fast as the disk gives, in one thread, and ends when nobody has asked for {@link #LEASE}.
 *
 * <p>Thread-safe; one run at a time. Memory: a bit or two for each frame of the store, four bytes for each
 * child of the nodes between a piece and where it is, and what is hurt.
 */
public final class Verifier implements AutoCloseable {
    /** How long a run goes on without being asked how far it is. */
    public static final Duration LEASE = Duration.ofMinutes(1);

    /** How many hurt frames it remembers; with more it ends, and says so. */
    public static final int MAX_HURT = 100_000;

    private static final int BATCH = 256;
    private static final int MAX_TOLD = 1_000;

    private final CollectedStore store;
    private final Mender mender;
    private final Supplier<Set<ChunkId>> expected;
    private @Nullable Run current;

    /**
     * How far a run is.
     *
     * @param ended whether it has: nothing changes from then on
     * @param frames read so far
     * @param bytes of them
     * @param allBytes that there are to read; 0 when that is not known
     * @param found damaged or missing frames that it met
     * @param left of them, those that are not whole here now
     * @param pieces PIECE frames with something below them that is not whole here, at most 1,000
     * @param problem why it ended early, or that the store has failed; empty when neither is so
     */
    public record Progress(
            boolean ended,
            long frames,
            long bytes,
            long allBytes,
            long found,
            long left,
            List<ChunkId> pieces,
            String problem) {
        /** Copies the list. */
        public Progress {
            pieces = List.copyOf(pieces);
        }
    }

    /**
     * Verifies {@code store}, which stays the caller's.
     *
     * @param mender puts back what is hurt, where that is asked for
     * @param expected PIECE frames that should be here, as the record has them now; where it throws, a
     *     run over the whole store ends with that problem
     */
    public Verifier(CollectedStore store, Mender mender, Supplier<Set<ChunkId>> expected) {
        this.store = store;
        this.mender = mender;
        this.expected = expected;
    }

    /**
     * Begins a run, or says how far it is.
     *
     * @param id of the run. Whoever asks for the same as a run that is under way joins it
     * @param pieces PIECE frames to read with all below them; none: the whole store
     * @param heals whether what is hurt is put back from the other site
     * @return empty when a run that was ordered otherwise is under way
     */
    public synchronized Optional<Progress> verify(
            UUID id, Collection<ChunkId> pieces, boolean heals) {
        Run run = current;
        if (run == null || !run.ids.contains(id)) {
            boolean same =
                    run != null && run.pieces.equals(Set.copyOf(pieces)) && run.heals == heals;
            if (run != null && !run.ended && !same) {
                return Optional.empty();
            }
            if (run == null || run.ended) {
                run = new Run(Set.copyOf(pieces), heals);
                current = run;
                run.thread.start();
            }
            run.ids.add(id);
        }
        run.asked = System.nanoTime();
        return Optional.of(run.progress());
    }

    @Override
    public void close() {
        Run run;
        synchronized (this) {
            run = current;
        }
        if (run != null) {
            run.closed = true;
            try {
                run.thread.join(Duration.ofSeconds(10));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** What an operator is told of a store with this {@link CollectedStore#failure}. */
    public static String failed(String why) {
        return "takes nothing more, as writing has failed ("
                + why
                + "). See to its disk, then start its server again";
    }

    /** Ends a run early; its message says why. */
    private static final class Stopped extends IOException {
        private static final long serialVersionUID = 1;

        Stopped(String why) {
            super(why);
        }
    }

    private final class Run {
        final Set<UUID> ids = new HashSet<>();
        final Set<ChunkId> pieces;
        final boolean heals;
        final Thread thread = Thread.ofPlatform().daemon().name("verify").unstarted(this::run);

        volatile long asked = System.nanoTime();
        volatile boolean closed;
        volatile boolean ended;

        // Guarded by this.
        private final Set<ChunkId> hurt = new LinkedHashSet<>();
        private final Set<ChunkId> notWhole = new LinkedHashSet<>();
        private long frames;
        private long bytes;
        private long allBytes;
        private long found;
        private String problem = "";

        Run(Set<ChunkId> pieces, boolean heals) {
            this.pieces = pieces;
            this.heals = heals;
        }

        synchronized Progress progress() {
            return new Progress(
                    ended,
                    frames,
                    bytes,
                    allBytes,
                    found,
                    hurt.size(),
                    notWhole.stream().limit(MAX_TOLD).toList(),
                    problem);
        }

        private void run() {
            String why = "";
            try {
                store.checkPacks();
                if (pieces.isEmpty()) {
                    readLog();
                }
                walk(pieces.isEmpty() ? expected.get() : pieces);
                lookAgain();
            } catch (IOException | RuntimeException e) {
                why = e.getMessage() == null ? e.toString() : e.getMessage();
            }
            Optional<String> failed = store.failure().map(Verifier::failed);
            synchronized (this) {
                problem = failed.orElse(why);
                ended = true;
            }
        }

        private boolean canHeal() {
            return heals && store.failure().isEmpty();
        }

        private void goOn() throws Stopped {
            if (closed) {
                throw new Stopped("the storage stops");
            }
            if (System.nanoTime() - asked > LEASE.toNanos()) {
                throw new Stopped("nobody asked for it any more");
            }
        }

        private synchronized void read(int size) {
            frames++;
            bytes += size;
        }

        private synchronized void hurt(ChunkId id) throws Stopped {
            if (hurt.add(id)) {
                found++;
            }
            if (hurt.size() > MAX_HURT) {
                throw new Stopped(
                        "more than "
                                + MAX_HURT
                                + " chunks are damaged or gone: see to its disk first");
            }
        }

        // ---- every frame of the log

        private void readLog() throws IOException {
            synchronized (this) {
                allBytes = store.usage().frameBytes();
            }
            LogPosition end = store.durableEnd();
            LogPosition at = LogPosition.START;
            while (at.compareTo(end) < 0) {
                goOn();
                List<ChunkStore.Tailed> batch = store.tail(at, BATCH);
                if (batch.isEmpty()) {
                    return;
                }
                List<ChunkId> damaged = new ArrayList<>();
                for (ChunkStore.Tailed frame : batch) {
                    if (!isWhole(frame)) {
                        hurt(frame.id());
                        damaged.add(frame.id());
                    }
                }
                if (canHeal() && !damaged.isEmpty()) {
                    heal(damaged);
                }
                at = batch.getLast().after();
            }
        }

        private boolean isWhole(ChunkStore.Tailed frame) throws IOException {
            if (frame.damage().isPresent()) {
                return store.holds(frame.id()); // it was put back meanwhile
            }
            try {
                store.read(frame.id());
            } catch (StoreException.Corrupt e) {
                return false;
            } catch (StoreException.Missing e) {
                return true; // it was swept meanwhile
            }
            read(frame.frameBytes());
            return true;
        }

        private void heal(List<ChunkId> damaged) throws IOException {
            Set<ChunkId> left = new HashSet<>(mender.mend(damaged));
            synchronized (this) {
                damaged.stream().filter(id -> !left.contains(id)).forEach(hurt::remove);
            }
        }

        // ---- what pieces reach

        private void walk(Set<ChunkId> all) throws IOException {
            UUID session = UUID.randomUUID();
            store.begin(session);
            try {
                Walk walk = new Walk(store.frames(session));
                for (ChunkId piece : all) {
                    goOn();
                    if (!walk.isWhole(piece) && !(canHeal() && mender.complete(piece).isEmpty())) {
                        synchronized (this) {
                            notWhole.add(piece);
                        }
                    }
                }
            } finally {
                store.release(session);
            }
        }

        /** What was put back since, by this run or by another, is whole. */
        private void lookAgain() throws IOException {
            List<ChunkId> now;
            synchronized (this) {
                now = List.copyOf(hurt);
            }
            Set<ChunkId> back = new HashSet<>();
            for (ChunkId id : now) {
                if (store.holds(id)) {
                    back.add(id);
                }
            }
            synchronized (this) {
                hurt.removeAll(back);
                if (hurt.isEmpty()) {
                    notWhole.clear();
                }
            }
        }

        /** Finds of each piece whether all below it is whole. Each frame is looked at once for all of them. */
        private final class Walk {
            private final ClientView.Frames frames;
            private final BitSet whole = new BitSet();
            private final BitSet broken = new BitSet();

            Walk(ClientView.Frames frames) {
                this.frames = frames;
            }

            /** A node, and how far its children were looked at: by number, as there may be many levels. */
            private static final class Open {
                final int number;
                final int[] children;
                int next;
                boolean whole;

                Open(int number, int[] children, boolean whole) {
                    this.number = number;
                    this.children = children;
                    this.whole = whole;
                }
            }

            boolean isWhole(ChunkId piece) throws IOException {
                Deque<Open> open = new ArrayDeque<>();
                Open root = open(-1, List.of(piece));
                open.push(root);
                while (true) {
                    Open top = open.element();
                    if (top.next < top.children.length) {
                        top.whole &= look(top.children[top.next++], open);
                    } else if (top == root) {
                        return root.whole;
                    } else {
                        open.pop();
                        (top.whole ? whole : broken).set(top.number);
                        open.element().whole &= top.whole;
                    }
                }
            }

            /** What a node names and the store lacks is hurt. */
            private Open open(int number, List<ChunkId> ids) throws Stopped {
                int[] children = new int[ids.size()];
                int here = 0;
                for (ChunkId id : ids) {
                    int child = frames.number(id);
                    if (child < 0) {
                        hurt(id);
                    } else {
                        children[here++] = child;
                    }
                }
                return new Open(number, Arrays.copyOf(children, here), here == ids.size());
            }

            /** False when it is known to be hurt; a node that was not seen before is opened. */
            private boolean look(int number, Deque<Open> open) throws IOException {
                if (whole.get(number) || broken.get(number)) {
                    return whole.get(number);
                }
                goOn();
                boolean data = frames.kind(number) == FrameKind.DATA;
                if (data && pieces.isEmpty()) {
                    whole.set(number); // the log was read through
                    return true;
                }
                ChunkId id = frames.id(number);
                try {
                    byte[] frame = frames.read(id);
                    if (!pieces.isEmpty()) {
                        read(frame.length);
                    }
                    if (data) {
                        whole.set(number);
                    } else {
                        open.push(open(number, Frame.parse(frame, 0, frame.length).children()));
                    }
                    return true;
                } catch (StoreException.Corrupt | StoreException.Missing e) {
                    broken.set(number);
                    hurt(id);
                    return false;
                }
            }
        }
    }
}
