package io.holdfast.chunk.folder;

import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceCompletenessVerifier;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.PoolMembership;
import io.holdfast.chunk.ReachableFrames;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.chunk.gc.FrameGcStates;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.GcStateMachine;
import io.holdfast.chunk.gc.GcStepResult;
import io.holdfast.chunk.gc.PartPieceRetention;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Executes the decisions of {@code GcStateMachine} on a folder. Its monitor guards all frames' GC states, so a frame is never both
 * pinned and deleted. Walks and file I/O run outside it, one mark or sweep at a time.
 *
 * <p><b>Durability of a sweep.</b> A deleted frame is missing from the moment of the decision. On disk it
 * leaves with the index of its pack, which is replaced as a whole; later packs first, so that a crash
 * between two packs leaves children without parents, never a PIECE without what it needs. Only then the
 * bytes of a pack with much garbage become holes: the new file is fsynced before it takes the name.
 */
final class FolderGcExecutor {
    interface Reader {
        byte[] read(ChunkId id) throws IOException;
    }

    private final ChunkIndex index;
    private final PieceCompletenessVerifier verifier;
    private final Reader reader;
    private final Path folder;
    private final PackBackend backend;
    private final FrameGcStates frameStates = new FrameGcStates();
    private final Set<UUID> sessions = new HashSet<>();

    /** Deleted frames that their pack's index still lists. */
    private final BitSet pendingRemoval = new BitSet();

    /** The frames reached by the last mark. Accessed only by the running mark or sweep. */
    private BitSet marked = new BitSet();

    /** The PIECE frames not reached by the last mark. Accessed only by the running mark or sweep. */
    private BitSet unmarkedPieces = new BitSet();

    /** The last fossil count of each run. Between two marks a count can only decrease. */
    private Map<Long, CollectableStore.Count> fossilCountsByRun = new ConcurrentHashMap<>();

    final GcProgressCounter progress = new GcProgressCounter();

    private GcState state;
    private boolean running;
    private long deletedFrames;
    private long deletedBytes;

    FolderGcExecutor(
            ChunkIndex index,
            PieceCompletenessVerifier verifier,
            Reader reader,
            Path folder,
            PackBackend backend,
            GcState.Config config) {
        this.index = index;
        this.verifier = verifier;
        this.reader = reader;
        this.folder = folder;
        this.backend = backend;
        this.state = GcState.initial(config, new Epoch(0, Site.LOCAL));
    }

    /** Pins a frame, and resurrects it. @return false when it is not held any more */
    synchronized boolean pin(UUID session, int number) {
        if (!frameStates.pin(session, number)) {
            return false;
        }
        begin(session);
        return true;
    }

    /** Pins the frame of an id, durable or not. @return its number; -1 when there is none */
    int pin(UUID session, ChunkId id) {
        int number = index.findIntact(id);
        return number >= 0 && pin(session, number) ? number : -1;
    }

    synchronized long pinBytes(UUID session) {
        return frameStates.pinBytes(session);
    }

    synchronized void begin(UUID session) {
        if (sessions.add(session)) {
            step(new GcEvent.SessionOpened(session));
        }
    }

    synchronized void release(UUID session) {
        frameStates.release(session);
        if (sessions.remove(session)) {
            step(new GcEvent.SessionEnded(session));
        }
    }

    /**
     * Whether a complete piece is under its retention lock by this store's own clock, which no order can override. The lock
     * runs from the pack's last write, which is no earlier than the commit.
     */
    boolean isLocked(PieceHeader piece, int pack, long storeMicros) throws IOException {
        Duration lock = lockDuration(piece);
        return !piece.part() && !lock.isZero() && storeMicros - Micros.of(lock) < backend.writtenMicros(pack);
    }

    /**
     * A malformed lock counts as the maximum. No node writes one, but a piece sent with a stolen storage certificate may have
     * one and must not stop all garbage collection.
     */
    static Duration lockDuration(PieceHeader piece) {
        try {
            return piece.record().lock();
        } catch (FormatException e) {
            return PolicyResource.MAX_LOCK;
        }
    }

    private GcStepResult step(GcEvent event) {
        GcStepResult decision = GcStateMachine.step(state, event);
        state = decision.state();
        return decision;
    }

    /** Runs one mark phase, which turns unreachable frames into fossils. */
    List<GcEffect> mark(GcEvent.Order order, Set<ChunkId> expired, EndedJobPieces ended, PoolMembership.Marking marking)
            throws IOException {
        beginWork();
        try {
            return runMark(order, expired, ended, marking);
        } finally {
            endWork();
        }
    }

    private List<GcEffect> runMark(
            GcEvent.Order order, Set<ChunkId> expired, EndedJobPieces ended, PoolMembership.Marking marking)
            throws IOException {
        long began = System.nanoTime();
        BitSet roots = new BitSet();
        BitSet pinned = new BitSet();
        int end;
        GcStepResult decision;
        synchronized (this) {
            decision = step(new GcEvent.MarkOrdered(order));
            if (!(decision.effects().getLast() instanceof GcEffect.Walk)) {
                return decision.effects();
            }
            end = index.durableCount();
            pinned.or(frameStates.pinnedFrames());
        }
        long run = ((GcEffect.Walk) decision.effects().getLast()).run();
        // The walk cannot read damaged frames, so they count as reached until it is over.
        BitSet reached = index.damagedFrames().get(0, end);
        BitSet pieces = index.pieces().get(0, end);
        pieces.andNot(reached);
        try {
            DamageRetention damage = new DamageRetention(index, reached, expired);
            ReachableFrames.Graph graph = n -> {
                progress.step();
                return children(n, damage::markNeeded);
            };
            progress.reset(end);
            PartPieceRetention parts = new PartPieceRetention(order.leaderMicros());
            for (int n = pieces.nextSetBit(0); n >= 0; n = pieces.nextSetBit(n + 1)) {
                ChunkIndex.Located at = index.get(n);
                PieceHeader piece = PieceHeader.parse(reader.read(at.id()));
                if (piece.part() ? !ended.isOrphanedPart(piece) : !ended.isOrphaned(piece.job(), at.id())) {
                    parts.add(n, piece);
                    roots.set(n, !piece.part() && !expired.contains(at.id()));
                }
                if (isLocked(piece, at.pack(), order.storeMicros())) {
                    roots.set(n);
                }
            }
            BitSet keptParts = new BitSet();
            parts.parts().forEach(part -> keptParts.set(part.frame(), !parts.isObsolete(part)));
            if (marking instanceof PoolMembership.Shared shared) {
                markPoolShare(roots, shared, graph, reached);
            } else if (marking instanceof PoolMembership.Alone alone) {
                try {
                    keptParts.or(markCompletePieces(roots, alone, order.storeMicros(), reached));
                } catch (StoreException.Corrupt e) {
                    throw brokenBackupsError(e, roots, alone, order.storeMicros());
                }
            } else {
                throw new IllegalArgumentException("No mark is to be made: " + marking);
            }
            // After the whole pieces, so that what they share with others is checked.
            ReachableFrames.mark(keptParts, graph, reached);
            // A pinned node may not be durable yet; it is treated like one appended after the mark.
            ReachableFrames.mark(pinned, n -> n < index.durableCount() ? graph.children(n) : new int[0], reached);
            reached.andNot(damage.garbage());
        } catch (IOException | RuntimeException e) {
            synchronized (this) {
                step(new GcEvent.WalkFailed(run));
            }
            throw e;
        }
        pieces.andNot(reached);
        unmarkedPieces = pieces;
        marked = reached;
        long lasted = (System.nanoTime() - began) / 1000;
        synchronized (this) {
            frameStates.resurrectAll(reached);
            fossilCountsByRun = new ConcurrentHashMap<>();
            GcStepResult walked = step(new GcEvent.Walked(run, order.storeMicros() + lasted));
            for (GcEffect effect : walked.effects()) {
                if (effect instanceof GcEffect.Fossilise made) {
                    frameStates.fossilise(run, made.adopts(), reached, end);
                    verifier.invalidate();
                }
            }
            step(new GcEvent.Emptied(frameStates.emptyRuns(state.runNumbers())));
            return walked.effects();
        }
    }

    /**
     * Marks the pieces that must be complete, and fails if one is not: the children of a missing node are unknown, and needed
     * again once it is repaired.
     *
     * @return the roots that may be incomplete and are still to be marked
     */
    private BitSet markCompletePieces(BitSet roots, PoolMembership.Alone alone, long storeMicros, BitSet reached)
            throws IOException {
        BitSet before = (BitSet) reached.clone();
        BitSet lacking = markAndFindIncomplete(roots, reached);
        BitSet excused = new BitSet();
        if (lacking.isEmpty()) {
            return excused;
        }
        Set<UUID> clients = new HashSet<>();
        for (int n = lacking.nextSetBit(0); n >= 0; n = lacking.nextSetBit(n + 1)) {
            clients.add(readPieceHeader(n).record().client());
        }
        BitSet unexpirable = new BitSet();
        for (int n = roots.nextSetBit(0); n >= 0; n = roots.nextSetBit(n + 1)) {
            PieceHeader piece = readPieceHeader(n);
            boolean suspect = clients.contains(piece.record().client());
            if (suspect && alone.mayBePartial().test(piece)) {
                excused.set(n);
            } else if (isLocked(piece, index.pack(n), storeMicros)
                    || suspect && alone.kinds().apply(piece) == BrokenBackups.Kind.HELD) {
                unexpirable.set(n);
            }
        }
        // These cannot be expired to unblock the mark, and a missing DATA frame hides no children.
        if (lacksOnlyData(unexpirable)) {
            excused.or(unexpirable);
        }
        if (!excused.isEmpty()) {
            // Mark again, since another backup may share nodes with an excused one.
            roots.andNot(excused);
            reached.and(before);
            lacking = markAndFindIncomplete(roots, reached);
        }
        if (!lacking.isEmpty()) {
            throw new StoreException.Corrupt("Refused to mark: a backup lacks a chunk. See: holdfast verify --heal");
        }
        return excused;
    }

    /** @return the roots with a missing frame; of those that share the affected node, only the first */
    private BitSet markAndFindIncomplete(BitSet roots, BitSet reached) throws IOException {
        BitSet lacking = new BitSet();
        for (int n = roots.nextSetBit(0); n >= 0; n = roots.nextSetBit(n + 1)) {
            int root = n;
            ReachableFrames.mark(n, frame -> children(frame, _ -> lacking.set(root)), reached);
        }
        return lacking;
    }

    /** Whether the index shows every missing frame below the roots to be a damaged DATA frame. */
    private boolean lacksOnlyData(BitSet roots) throws IOException {
        AtomicBoolean onlyData = new AtomicBoolean(true);
        Consumer<ChunkId> onMissing = id -> {
            int place = index.findIncludingDamaged(id);
            if (place < 0 || index.kind(place) != FrameKind.DATA) {
                onlyData.set(false);
            }
        };
        ReachableFrames.mark(roots, frame -> children(frame, onMissing), new BitSet());
        return onlyData.get();
    }

    private BrokenBackups.Kind brokenKind(int root, PoolMembership.Alone alone, long storeMicros) throws IOException {
        PieceHeader piece = readPieceHeader(root);
        return isLocked(piece, index.pack(root), storeMicros)
                ? BrokenBackups.Kind.LOCKED
                : alone.kinds().apply(piece);
    }

    /** Builds the error for a failed mark, naming every backup that lacks a frame. */
    private StoreException.Corrupt brokenBackupsError(
            StoreException.Corrupt cause, BitSet roots, PoolMembership.Alone alone, long storeMicros)
            throws IOException {
        BitSet broken = ReachableFrames.incompleteRoots(roots, (frame, onMissing) -> {
            try {
                return children(frame, _ -> onMissing.run());
            } catch (StoreException.Corrupt | StoreException.Missing _) {
                onMissing.run();
                return new int[0];
            }
        });
        BrokenBackups backups = new BrokenBackups();
        for (int n = broken.nextSetBit(0); n >= 0; n = broken.nextSetBit(n + 1)) {
            backups.add(readPieceHeader(n).record(), brokenKind(n, alone, storeMicros));
        }
        return backups.isEmpty()
                ? cause
                : new StoreException.Corrupt(
                        "Refused to mark: chunks of %s are missing or damaged. To repair: holdfast verify --heal. %s"
                                .formatted(backups.summary(), backups.remedy()));
    }

    PieceHeader readPieceHeader(int number) throws IOException {
        return PieceHeader.parse(reader.read(index.get(number).id()));
    }

    /** Marks the pieces that are not handed over first, so that nodes they share with other pieces keep all their children. */
    private void markPoolShare(BitSet roots, PoolMembership.Shared shared, ReachableFrames.Graph graph, BitSet reached)
            throws IOException {
        BitSet others = new BitSet();
        roots.stream()
                .filter(n -> !shared.handedOver().contains(index.get(n).id()))
                .forEach(others::set);
        shared.kept().forEach(first -> {
            int now = index.findIntact(index.get(first).id());
            others.set(now < 0 ? first : now);
        });
        ReachableFrames.mark(others, graph, reached);
        ReachableFrames.mark(
                roots,
                n -> Arrays.stream(graph.children(n))
                        .filter(child -> index.kind(child) != FrameKind.DATA
                                || shared.owns().test(index.get(child).id()))
                        .toArray(),
                reached);
    }

    int[] children(int number) throws IOException {
        return children(number, _ -> {});
    }

    /** Returns the stored children of a frame, and passes the others to {@code onMissing}. */
    private int[] children(int number, Consumer<ChunkId> onMissing) throws IOException {
        if (index.kind(number) == FrameKind.DATA) {
            return new int[0];
        }
        ChunkIndex.Located at = index.get(number);
        byte[] frame = reader.read(at.id());
        List<ChunkId> children = at.kind() == FrameKind.PIECE
                ? List.of(PieceHeader.parse(frame).root())
                : Frame.parse(frame, 0, frame.length).children();
        int[] numbers = new int[children.size()];
        int held = 0;
        for (ChunkId child : children) {
            int one = index.findIntact(child);
            if (one >= 0) {
                numbers[held++] = one;
            } else {
                onMissing.accept(child);
            }
        }
        return Arrays.copyOf(numbers, held);
    }

    synchronized boolean canSweep(GcEvent.Order order, GcEvent.SyncState standing) {
        return GcStateMachine.step(state, new GcEvent.SweepOrdered(order, standing))
                        .effects()
                        .getLast()
                instanceof GcEffect.Delete;
    }

    /** Deletes the fossils that are due and frees their space. Every pack with fossils must be sealed. */
    List<GcEffect> sweep(GcEvent.Order order, GcEvent.SyncState standing) throws IOException {
        beginWork();
        try {
            List<GcEffect> effects = spareAndDelete(new GcEvent.SweepOrdered(order, standing));
            if (effects.getLast() instanceof GcEffect.Delete) {
                removeFromPacks(pendingRemoval());
            }
            return effects;
        } finally {
            endWork();
        }
    }

    /**
     * Deletes the fossils that are due, except below a surviving PIECE: a session may have resurrected that frame alone, and it
     * may become a root again. Loops because sessions continue during the walk.
     */
    private List<GcEffect> spareAndDelete(GcEvent.SweepOrdered ordered) throws IOException {
        BitSet spared = (BitSet) marked.clone();
        while (true) {
            BitSet survivors;
            synchronized (this) {
                frameStates.resurrectAll(spared);
                survivors = survivors(ordered);
                survivors.andNot(spared);
                if (survivors.isEmpty()) {
                    return delete(ordered);
                }
            }
            ReachableFrames.mark(survivors, this::children, spared);
        }
    }

    /** The unmarked pieces that this sweep would leave held; none when it would delete nothing. */
    private synchronized BitSet survivors(GcEvent.SweepOrdered ordered) {
        BitSet survivors = new BitSet();
        if (GcStateMachine.step(state, ordered).effects().getLast() instanceof GcEffect.Delete ready) {
            unmarkedPieces.stream()
                    .filter(n -> !ready.runs().contains(frameStates.fossilRun(n)))
                    .filter(n -> index.findIntact(index.get(n).id()) == n)
                    .forEach(survivors::set);
        }
        return survivors;
    }

    private synchronized List<GcEffect> delete(GcEvent.SweepOrdered ordered) {
        List<GcEffect> effects = step(ordered).effects();
        if (effects.getLast() instanceof GcEffect.Delete ready) {
            BitSet deleted = frameStates.delete(ready.runs());
            deletedFrames += deleted.cardinality();
            pendingRemoval.or(deleted);
            step(new GcEvent.Emptied(ready.runs()));
            try {
                deletedBytes += index.remove(deleted);
            } finally {
                verifier.invalidate();
            }
        }
        return effects;
    }

    private synchronized BitSet pendingRemoval() {
        return (BitSet) pendingRemoval.clone();
    }

    private void removeFromPacks(BitSet removed) throws IOException {
        // Handles one pack at a time; its frames have consecutive numbers.
        List<Integer> rewritten = new ArrayList<>();
        try {

            for (int last = removed.length() - 1; last >= 0; ) {
                int first = index.rewritePackIndex(last);
                synchronized (this) {
                    pendingRemoval.clear(first, last + 1);
                }
                rewritten.add(index.pack(last));

                last = removed.previousSetBit(first - 1);
            }
        } finally {
            index.requestMaintenance();
        }
        progress.reset(rewritten.size());
        for (int pack : rewritten) {
            reclaim(readPackIndex(pack));
            progress.step();
        }
    }

    private PackIndexFile.Content readPackIndex(int pack) throws IOException {
        String file = backend.indexName(pack);
        return PackIndexFile.parse(backend.index(pack), file)
                .orElseThrow(() -> new StoreException.Corrupt(
                        "Index %s is damaged; open the store again to rebuild it, then sweep".formatted(file)));
    }

    /** Punches holes for the unindexed ranges if they make up at least a fifth of the pack. */
    private void reclaim(PackIndexFile.Content pack) throws IOException {
        List<PackBackend.ByteRange> ranges = new ArrayList<>();
        ranges.add(new PackBackend.ByteRange(0, PackFormat.HEADER_BYTES));
        long kept = PackFormat.HEADER_BYTES;
        for (PackIndexFile.Entry entry : pack.entries()) {
            long from = (long) entry.offset() - PackFormat.RECORD_HEADER_BYTES;
            long to = (long) entry.offset() + entry.frameBytes();
            if (entry.damaged()) {
                return; // keep a damaged pack unchanged for inspection
            }
            ranges.add(new PackBackend.ByteRange(from, to));
            kept += to - from;
        }
        if (isWorthReclaiming(pack.packBytes() - kept, pack.packBytes())) {
            backend.keepOnly((int) pack.sequence(), ranges);
        }
    }

    static boolean isWorthReclaiming(long garbageBytes, long packBytes) {
        return 5 * garbageBytes >= packBytes;
    }

    /** Recounts the fossils of changed runs outside the monitor, so that index reads do not block sessions. */
    CollectableStore.GcStatus status() {
        Map<Long, BitSet> all;
        Map<Long, CollectableStore.Count> known;
        GcState stateNow;
        CollectableStore.Count deleted;
        synchronized (this) {
            all = frameStates.fossils();
            known = fossilCountsByRun;
            stateNow = state;
            deleted = new CollectableStore.Count(deletedFrames, deletedBytes);
        }
        TreeMap<Long, CollectableStore.Count> counts = new TreeMap<>();
        all.forEach((run, some) -> {
            CollectableStore.Count count = known.get(run);
            if (count == null || count.frames() != some.cardinality()) {
                long bytes = some.stream().mapToLong(index::frameBytes).sum();
                count = new CollectableStore.Count(some.cardinality(), bytes);
                known.put(run, count);
            }
            counts.put(run, count);
        });
        return new CollectableStore.GcStatus(
                stateNow, counts, deleted.frames(), deleted.bytes(), index.unrepairedCount());
    }

    // ---- Dry run

    GcPlan explain(GcEvent.Order order, GcEvent.SyncState standing, GcPlan.Fates fates) throws IOException {
        FrameGcStates fossilsNow;
        GcState stateNow;
        int end;
        synchronized (this) {
            fossilsNow = frameStates.copy();
            stateNow = state;
            end = index.durableCount();
        }
        return new FolderGcDryRun(this, index, backend, folder).plan(fossilsNow, stateNow, end, order, standing, fates);
    }

    private synchronized void beginWork() {
        if (running) {
            throw new IllegalStateException("A mark or sweep of this store is in progress");
        }
        running = true;
    }

    private synchronized void endWork() {
        running = false;
        progress.reset(0);
    }
}
