package io.holdfast.chunk.gc;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.MarkQueue;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a store, or some of its pieces, on request, and reports what is damaged or missing. Runs unthrottled in one thread, and
 * stops when it has not been polled for {@link #POLL_TIMEOUT}.
 *
 * <p>Thread-safe; one run at a time. Memory: a bit or two for each frame of the store, four bytes for each child of the nodes
 * between a piece and where it is, and the damage found.
 */
public final class StoreVerifier implements AutoCloseable {
    /** How long a run continues without being polled. */
    public static final Duration POLL_TIMEOUT = Duration.ofMinutes(1);

    /** A run that finds more damage ends with an error. */
    public static final int MAX_DAMAGED_FRAMES = 100_000;

    private static final int BATCH_SIZE = 256;
    private static final int MAX_PASSES = 3;
    private static final int MAX_REPORTED_PIECES = 1_000;

    private final CollectableStore store;
    private final FrameRepairer repairer;
    private final Supplier<Set<ChunkId>> expectedPieces;
    private @Nullable Run currentRun;

    /**
     * The progress of a run.
     *
     * @param ended whether the result is final
     * @param frames frames read so far
     * @param bytes bytes read so far
     * @param allBytes total bytes to read; 0 if unknown
     * @param found damaged or missing frames found
     * @param left how many of those are not repaired
     * @param pieces the PIECE frames of affected backups, at most 1,000
     * @param problem why the run ended early or lacked space, or the store's failure; otherwise empty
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
        public Progress {
            pieces = List.copyOf(pieces);
        }
    }

    /**
     * The caller closes {@code store}.
     *
     * @param expectedPieces supplies the PIECE frames that the cluster state expects here; an exception ends a full run with
     *     that problem
     */
    public StoreVerifier(CollectableStore store, FrameRepairer repairer, Supplier<Set<ChunkId>> expectedPieces) {
        this.store = store;
        this.repairer = repairer;
        this.expectedPieces = expectedPieces;
    }

    /**
     * Starts a run or polls its progress.
     *
     * @param id identifies the request; a request equal to the running one joins it
     * @param pieces the PIECE frames to verify with all below them; empty for the whole store
     * @param repair whether to repair damage from the other site
     * @return empty if a different run is in progress
     */
    public synchronized Optional<Progress> verify(UUID id, Collection<ChunkId> pieces, boolean repair) {
        Run run = currentRun;
        if (run == null || !run.requestIds.contains(id)) {
            boolean same = run != null && run.pieces.equals(Set.copyOf(pieces)) && run.repair == repair;
            if (run != null && !run.ended && !same) {
                return Optional.empty();
            }
            if (run == null || run.ended) {
                run = new Run(Set.copyOf(pieces), repair);
                currentRun = run;
                run.thread.start();
            }
            run.requestIds.add(id);
        }
        run.lastPolledNanos = System.nanoTime();
        return Optional.of(run.progress());
    }

    public synchronized Optional<Progress> currentProgress() {
        return Optional.ofNullable(currentRun).map(Run::progress).filter(now -> !now.ended());
    }

    @Override
    public void close() {
        Run run;
        synchronized (this) {
            run = currentRun;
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

    /** Formats a {@link CollectableStore#failure} for the operator. */
    public static String failureMessage(String why) {
        return "accepts no more data, as writing has failed (%s). Check its disk, then start its server again"
                .formatted(why);
    }

    /** Ends a run early; its message says why. */
    private static final class Stopped extends IOException {
        private static final long serialVersionUID = 1;

        Stopped(String why) {
            super(why);
        }
    }

    private final class Run {
        final Set<UUID> requestIds = new HashSet<>();
        final Set<ChunkId> pieces;
        final boolean repair;
        final Thread thread = Thread.ofPlatform().daemon().name("verify").unstarted(this::run);

        volatile long lastPolledNanos = System.nanoTime();
        volatile boolean closed;
        volatile boolean ended;

        /** Accessed only by the run's thread. */
        private String noSpaceMessage = "";

        // Guarded by this.
        private final Set<ChunkId> damagedFrames = new LinkedHashSet<>();
        private final Set<ChunkId> damagedPieces = new LinkedHashSet<>();
        private long frames;
        private long bytes;
        private long totalBytes;
        private long damageCount;
        private String problem = "";

        Run(Set<ChunkId> pieces, boolean repair) {
            this.pieces = pieces;
            this.repair = repair;
        }

        synchronized Progress progress() {
            return new Progress(
                    ended,
                    frames,
                    bytes,
                    totalBytes,
                    damageCount,
                    damagedFrames.size(),
                    damagedPieces.stream().limit(MAX_REPORTED_PIECES).toList(),
                    problem);
        }

        private void run() {
            String why = "";
            try {
                store.checkPacks();
                if (pieces.isEmpty()) {
                    readLog();
                }
                walk(pieces.isEmpty() ? expectedPieces.get() : pieces);
                clearRepaired();
                why = noSpaceMessage;
            } catch (IOException | RuntimeException e) {
                why = ErrorText.of(e);
            }
            Optional<String> failed = store.failure().map(StoreVerifier::failureMessage);
            synchronized (this) {
                problem = failed.orElse(why);
                ended = true;
            }
        }

        private boolean canRepair() {
            return repair && store.failure().isEmpty();
        }

        private void checkCancelled() throws Stopped {
            if (closed) {
                throw new Stopped("the storage stops");
            }
            if (System.nanoTime() - lastPolledNanos > POLL_TIMEOUT.toNanos()) {
                throw new Stopped("nobody asked for it any more");
            }
        }

        private synchronized void recordRead(int size) {
            frames++;
            bytes += size;
        }

        private synchronized void recordDamage(ChunkId id) throws Stopped {
            if (damagedFrames.add(id)) {
                damageCount++;
            }
            if (damagedFrames.size() > MAX_DAMAGED_FRAMES) {
                throw new Stopped("more than %s chunks are damaged or missing: check its disk first"
                        .formatted(MAX_DAMAGED_FRAMES));
            }
        }

        // ---- Log scan

        private void readLog() throws IOException {
            synchronized (this) {
                totalBytes = store.usage().frameBytes();
            }
            LogPosition end = store.durableEnd();
            LogPosition at = LogPosition.START;
            while (at.compareTo(end) < 0) {
                checkCancelled();
                List<ChunkStore.TailEntry> batch = store.tail(at, BATCH_SIZE);
                if (batch.isEmpty()) {
                    return;
                }
                List<ChunkId> damaged = new ArrayList<>();
                for (ChunkStore.TailEntry frame : batch) {
                    if (!isIntact(frame)) {
                        recordDamage(frame.id());
                        damaged.add(frame.id());
                    }
                }
                if (canRepair() && !damaged.isEmpty()) {
                    repairFrames(damaged);
                }
                at = batch.getLast().after();
            }
        }

        private boolean isIntact(ChunkStore.TailEntry frame) throws IOException {
            if (frame.damage().isPresent()) {
                return store.holds(frame.id()); // true if it was repaired meanwhile
            }
            try {
                store.read(frame.id());
            } catch (StoreException.Corrupt e) {
                return false;
            } catch (StoreException.Missing e) {
                return true; // it was swept meanwhile
            }
            recordRead(frame.frameBytes());
            return true;
        }

        private void repairFrames(List<ChunkId> damaged) throws IOException {
            Set<ChunkId> left = new HashSet<>(repairer.repair(damaged));
            synchronized (this) {
                damaged.stream().filter(id -> !left.contains(id)).forEach(damagedFrames::remove);
            }
        }

        // ---- Manifest walk

        private void walk(Set<ChunkId> all) throws IOException {
            UUID session = UUID.randomUUID();
            store.begin(session);
            try {
                Walk walk = new Walk(store.frames(session));
                for (ChunkId piece : all) {
                    checkCancelled();
                    if (!walk.isIntact(piece) && !(canRepair() && tryRepairPiece(piece))) {
                        synchronized (this) {
                            damagedPieces.add(piece);
                        }
                    }
                }
            } finally {
                store.release(session);
            }
        }

        /** Lack of space for one piece does not stop the repair of the others. */
        private boolean tryRepairPiece(ChunkId piece) throws IOException {
            try {
                return repairer.repairPiece(piece).isEmpty();
            } catch (StoreException.Full e) {
                noSpaceMessage = String.valueOf(e.getMessage());
                return false;
            }
        }

        /** Forgets the damage that was repaired meanwhile, by this run or otherwise. */
        private void clearRepaired() throws IOException {
            List<ChunkId> now;
            synchronized (this) {
                now = List.copyOf(damagedFrames);
            }
            Set<ChunkId> back = new HashSet<>();
            for (ChunkId id : now) {
                if (store.holds(id)) {
                    back.add(id);
                }
            }
            synchronized (this) {
                damagedFrames.removeAll(back);
                if (damagedFrames.isEmpty()) {
                    damagedPieces.clear();
                }
            }
        }

        /**
         * Checks that each piece is complete. Uses a few bits per stored frame, however deep or wide a manifest is. A frame is
         * read once for all pieces; the nodes of a damaged piece usually twice more.
         */
        private final class Walk {
            private final ClientVisibleFrames.Frames frames;
            private final BitSet seen = new BitSet();
            private final BitSet broken = new BitSet();
            private final MarkQueue queue = new MarkQueue();

            Walk(ClientVisibleFrames.Frames frames) {
                this.frames = frames;
            }

            boolean isIntact(ChunkId piece) throws IOException {
                if (frames.find(piece) < 0) {
                    recordDamage(piece); // every pool member must have the PIECE frame
                    return false;
                }
                boolean whole = enqueue(List.of(piece));
                BitSet nodes = new BitSet();
                while (!queue.isEmpty()) {
                    int number = queue.next();
                    boolean data = frames.kind(number) == FrameKind.DATA;
                    if (data && pieces.isEmpty()) {
                        continue; // already verified by the log scan
                    }
                    Optional<List<ChunkId>> children = readChildren(number, !pieces.isEmpty());
                    if (children.isEmpty() || !enqueue(children.get())) {
                        broken.set(number);
                        whole = false;
                    } else if (!data) {
                        nodes.set(number);
                    }
                }
                if (!whole) {
                    markAncestorsBroken(nodes);
                }
                return whole;
            }

            /**
             * Queues the frames not seen before.
             *
             * @return false if one is missing or known to be broken
             */
            private boolean enqueue(List<ChunkId> ids) throws Stopped {
                boolean whole = true;
                for (ChunkId id : ids) {
                    if (isVerifiedByPeer(id)) {
                        continue;
                    }
                    int number = frames.number(id);
                    if (number < 0) {
                        recordDamage(id);
                    } else if (!seen.get(number)) {
                        seen.set(number);
                        queue.add(number);
                    }
                    whole &= number >= 0 && !broken.get(number);
                }
                return whole;
            }

            /** Marks the nodes that lead to a broken frame, since another piece may share them. */
            private void markAncestorsBroken(BitSet nodes) throws IOException {
                boolean more = true;
                for (int pass = 0; more; pass++) {
                    if (pass == MAX_PASSES) {
                        // A client may have stored a long chain in reverse. Give up: pieces that
                        // share these nodes walk them again.
                        seen.andNot(nodes);
                        return;
                    }
                    more = false;
                    // Children precede their parents in the log, unless they were repaired or
                    // moved.
                    for (int n = nodes.nextSetBit(0); n >= 0; n = nodes.nextSetBit(n + 1)) {
                        if (readChildren(n, false).map(this::anyBroken).orElse(true)) {
                            broken.set(n);
                            nodes.clear(n);
                            more = true;
                        }
                    }
                }
            }

            private boolean anyBroken(List<ChunkId> ids) {
                return ids.stream()
                        .filter(id -> !isVerifiedByPeer(id))
                        .mapToInt(frames::number)
                        .anyMatch(n -> n < 0 || broken.get(n));
            }

            private boolean isVerifiedByPeer(ChunkId id) {
                if (!store.poolMembership().isOwnedByPeer(id)) {
                    return false;
                }
                int place = frames.findIncludingDamaged(id);
                return place < 0 || frames.kind(place) == FrameKind.DATA;
            }

            /** @return empty if the frame is damaged or missing */
            private Optional<List<ChunkId>> readChildren(int number, boolean countProgress) throws IOException {
                checkCancelled();
                ChunkId id = frames.id(number);
                try {
                    byte[] frame = frames.read(id);
                    if (countProgress) {
                        recordRead(frame.length);
                    }
                    return Optional.of(Frame.parse(frame, 0, frame.length).children());
                } catch (StoreException.Corrupt | StoreException.Missing e) {
                    recordDamage(id);
                    return Optional.empty();
                }
            }
        }
    }
}
