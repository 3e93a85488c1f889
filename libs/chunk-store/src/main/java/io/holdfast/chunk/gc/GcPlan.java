package io.holdfast.chunk.gc;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.ReachableFrames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.function.IntToLongFunction;

/**
 * Explains why each byte of a store is kept or deleted. Pure.
 *
 * @param frames frames whose bytes the store has
 * @param bytes of all groups: the lengths of all files of the store, holes included
 * @param groups every byte in exactly one of them, by what is to become of it and why
 * @param pieces every data piece, with the bytes that it alone, or it first, accounts for
 * @param cost of deleting all that waits or goes; empty for a store without a bucket
 */
public record GcPlan(long frames, long bytes, List<Group> groups, List<PieceLine> pieces, Optional<Cost> cost) {
    public GcPlan {
        groups = List.copyOf(groups);
        pieces = List.copyOf(pieces);
    }

    /**
     * The estimated bucket traffic of a sweep.
     *
     * @param bytesRead to copy the live parts of objects into smaller ones
     * @param bytesFreed once the locks on the old objects have expired
     */
    public record Cost(long requests, long bytesRead, long bytesWritten, long bytesFreed) {}

    /** What is to become of a group of frames. */
    public enum Outcome {
        /** A piece that stays needs it, or the store itself does. */
        STAYS,
        /** Unreferenced, but not yet due for deletion. */
        WAITS,
        /** The next sweep deletes it. */
        GOES,
        /** It is deleted; its bytes are a hole of their pack, or wait to become one. */
        DELETED
    }

    /**
     * Bytes with the same outcome and reason.
     *
     * @param frames how many frames they are; 0 for what the store holds beside its frames
     * @param bytes of them, with the record header of every frame
     */
    public record Group(Outcome outcome, String reason, long frames, long bytes) {}

    /**
     * The plan for one backup.
     *
     * @param stays whether it is kept, with all that it references
     * @param bytes the size of all that it references; equal to {@code ownBytes} for a partial or orphaned piece
     * @param ownBytes of a kept piece, the part that no other kept one references; otherwise the part that no earlier line does
     */
    public record PieceLine(UUID piece, boolean stays, String reason, long bytes, long ownBytes) {}

    /**
     * Whether a piece is kept as a root, and why.
     *
     * @param reason generic text, by which pieces are grouped
     */
    public record Fate(boolean stays, String reason) {
        /** The fate of a piece that its job did not report; see {@code EndedJobPieces}. */
        public static final Fate ORPHANED = new Fate(false, "left by a job that is over; in no catalog");
    }

    /** Decides the fate of each piece. */
    @FunctionalInterface
    public interface Fates {
        Fate of(UUID job, ChunkId header);

        /** Whether a partial backup is an orphan; see {@code EndedJobPieces}. */
        default boolean isOrphanedPart(PieceHeader part) {
            return false;
        }

        /** Called before each piece and node is walked, so it must be cheap. @throws IOException when nobody waits for the plan any more */
        default void checkCancelled() throws IOException {}
    }

    /**
     * A piece from which the plan walks.
     *
     * @param frame the number of its PIECE frame
     * @param stays whether it is kept
     * @param backup false for partial and orphaned pieces. A client controls their number, so they get no full walk of their
     *     own
     */
    public record Root(UUID piece, int frame, boolean stays, String reason, boolean backup) {}

    /**
     * Computes the plan for a store.
     *
     * @param roots every stored PIECE frame
     * @param end the number of frames
     * @param size returns a frame's size; 0 once it is removed
     * @param order the GC order that a sweep would be given now
     * @param fates checked for cancellation
     * @param unneeded receives each frame whose outcome is WAITS or GOES
     * @throws IOException if a node cannot be read
     */
    public static GcPlan of(
            List<Root> roots,
            int end,
            IntToLongFunction size,
            ReachableFrames.Graph graph,
            BitSet damaged,
            FrameGcStates fossils,
            GcState state,
            GcEvent.Order order,
            GcEvent.SyncState standing,
            Fates fates,
            IntConsumer unneeded)
            throws IOException {
        Totals totals = new Totals(size);
        List<PieceLine> lines = new ArrayList<>();
        List<Root> sorted = new ArrayList<>(roots);
        sorted.sort(Comparator.comparing(Root::stays).reversed().thenComparingInt(Root::frame));
        BitSet before = new BitSet();
        BitSet needed = new BitSet();
        BitSet shared = new BitSet();
        for (Root root : sorted) {
            fates.checkCancelled();
            BitSet reached = root.backup() ? new BitSet() : (BitSet) before.clone();
            ReachableFrames.mark(singleton(root.frame()), graph, reached);
            BitSet own = (BitSet) reached.clone();
            own.andNot(before);
            if (root.stays() && root.backup()) {
                BitSet again = (BitSet) reached.clone();
                again.and(before);
                shared.or(again);
            }
            before.or(reached);
            if (root.stays()) {
                needed.or(reached);
                totals.add(Outcome.STAYS, "a backup refers to it: " + root.reason(), own);
            }
            lines.add(new PieceLine(
                    root.piece(),
                    root.stays(),
                    root.reason(),
                    totals.bytes(root.backup() ? reached : own),
                    totals.bytes(own)));
        }
        // What a kept piece shares is known only now. This second pass walks each frame once.
        BitSet walked = new BitSet();
        for (int i = 0; !shared.isEmpty() && i < sorted.size() && sorted.get(i).stays(); i++) {
            fates.checkCancelled();
            BitSet earlier = (BitSet) walked.clone();
            ReachableFrames.mark(singleton(sorted.get(i).frame()), graph, walked);
            BitSet own = (BitSet) walked.clone();
            own.andNot(earlier);
            own.andNot(shared);
            PieceLine line = lines.get(i);
            lines.set(i, new PieceLine(line.piece(), true, line.reason(), line.bytes(), totals.bytes(own)));
        }

        BitSet remaining = new BitSet();
        remaining.set(0, end);
        remaining.andNot(needed);
        assignGroup(
                remaining, fossils.deletedFrames(), totals, Outcome.DELETED, "waits for its pack to be written again");
        assignGroup(remaining, damaged, totals, Outcome.STAYS, "damaged; a repair will show whether it is needed");
        assignGroup(remaining, fossils.pinnedFrames(), totals, Outcome.STAYS, "a session at work pins it");
        remaining.stream().forEach(unneeded);
        for (Map.Entry<Long, BitSet> run : fossils.fossils().entrySet()) {
            List<String> why = GcStateMachine.sweepBlockers(state, run.getKey(), order, standing);
            assignGroup(
                    remaining,
                    run.getValue(),
                    totals,
                    why.isEmpty() ? Outcome.GOES : Outcome.WAITS,
                    why.isEmpty() ? "unreferenced in two marks" : String.join("; ", why));
        }
        BitSet expired = (BitSet) before.clone();
        assignGroup(remaining, expired, totals, Outcome.WAITS, "its backups have expired; no mark has found it yet");
        totals.add(
                Outcome.WAITS, "no backup refers to it (from a running or interrupted job); not marked yet", remaining);
        return new GcPlan(totals.frames, totals.totalBytes, totals.groups(), lines, Optional.empty());
    }

    public GcPlan withOverhead(List<Group> overhead) {
        List<Group> all = new ArrayList<>(groups);
        all.addAll(overhead);
        all.sort(BY_OUTCOME);
        long more = overhead.stream().mapToLong(Group::bytes).sum();
        return new GcPlan(frames, bytes + more, all, pieces, cost);
    }

    public GcPlan withCost(Cost estimate) {
        return new GcPlan(frames, bytes, groups, pieces, Optional.of(estimate));
    }

    private static final Comparator<Group> BY_OUTCOME = Comparator.comparing(Group::outcome)
            .thenComparing(Comparator.comparingLong(Group::bytes).reversed());

    /** Bytes with this outcome. */
    public long bytes(Outcome outcome) {
        return groups.stream()
                .filter(g -> g.outcome() == outcome)
                .mapToLong(Group::bytes)
                .sum();
    }

    private static void assignGroup(BitSet remaining, BitSet some, Totals totals, Outcome outcome, String reason) {
        BitSet taken = (BitSet) some.clone();
        taken.and(remaining);
        remaining.andNot(taken);
        totals.add(outcome, reason, taken);
    }

    private static BitSet singleton(int frame) {
        BitSet one = new BitSet();
        one.set(frame);
        return one;
    }

    private static final class Totals {
        private record Key(Outcome outcome, String reason) {}

        private final IntToLongFunction size;
        private final Map<Key, long[]> sums = new java.util.LinkedHashMap<>();
        private long frames;
        private long totalBytes;

        Totals(IntToLongFunction size) {
            this.size = size;
        }

        long bytes(BitSet selected) {
            return selected.stream().mapToLong(size).sum();
        }

        void add(Outcome outcome, String reason, BitSet selected) {
            long count = selected.stream().filter(f -> size.applyAsLong(f) > 0).count();
            if (count == 0) {
                return;
            }
            long sum = bytes(selected);
            frames += count;
            totalBytes += sum;
            long[] into = sums.computeIfAbsent(new Key(outcome, reason), k -> new long[2]);
            into[0] += count;
            into[1] += sum;
        }

        List<Group> groups() {
            List<Group> groups = new ArrayList<>();
            sums.forEach((k, v) -> groups.add(new Group(k.outcome(), k.reason(), v[0], v[1])));
            groups.sort(BY_OUTCOME);
            return groups;
        }
    }
}
