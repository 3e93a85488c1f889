package io.holdfast.replication.ship;

import static com.google.common.collect.Comparators.min;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tracks a shipper's progress: the peer's position, what blocks it, and which pieces have arrived. Does no I/O; written by the shipper's thread, read by any.
 *
 * <p>{@link #position} is how far everything has been processed and acknowledged. {@link #floor} is where a later run must restart,
 * because something before {@code position} could not be shipped. Only the floor is persisted. While this tracker lives, failed
 * pieces are retried individually ({@link #resumePosition}): offered frames are not collected at the peer, so one piece must not cause the
 * whole log after it to be offered again.
 */
final class ShipProgressTracker {
    /** Further problems are not listed, but still hold back the {@link #floor}. */
    static final int MAX_LISTED_PROBLEMS = 1_000;

    /** Further unshipped pieces are not tracked, but still hold back the {@link #floor}. */
    private static final int MAX_STUCK_PIECES = 100_000;

    /** How many committed pieces are remembered, to avoid counting one twice. */
    static final int MAX_COMMITTED_PIECES = 100_000;

    private record Mark(long sequence, LogPosition position) {}

    private record Problem(LogPosition before, ShipStatus.Damage damage) {}

    private record Stuck(LogPosition before, ShipStatus.Unshipped unshipped) {}

    private final ArrayDeque<Mark> pendingMarks = new ArrayDeque<>();
    private final Map<ChunkId, Problem> damage = new LinkedHashMap<>();
    private final Map<ChunkId, Stuck> unshipped = new LinkedHashMap<>();
    private final Map<ChunkId, Boolean> committedPieces = new LinkedHashMap<>();
    private LogPosition position = LogPosition.START;
    private LogPosition firstUnlistedProblem = NO_POSITION;
    private long framesMoved;
    private long bytesMoved;
    private long piecesCommitted;

    private static final LogPosition NO_POSITION = new LogPosition(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Resets the tracker to a position, for a new peer. */
    synchronized void reset(LogPosition from) {
        pendingMarks.clear();
        damage.clear();
        unshipped.clear();
        committedPieces.clear();
        firstUnlistedProblem = NO_POSITION;
        position = from;
    }

    /** Forgets the frames in flight, which will be offered again. */
    synchronized void onReconnect() {
        pendingMarks.clear();
    }

    /** Records that the position may advance to {@code after} once {@code sequence} is durable at the peer. */
    synchronized void recordPending(long sequence, LogPosition after) {
        Mark last = pendingMarks.peekLast();
        if (last != null && last.sequence() == sequence) {
            pendingMarks.removeLast();
        }
        pendingMarks.add(new Mark(sequence, after));
    }

    /** Advances the position, now that all frames up to {@code sequence} are durable at the peer. */
    synchronized void recordDurable(long sequence) {
        for (Mark mark = pendingMarks.peek(); mark != null && mark.sequence() <= sequence; mark = pendingMarks.peek()) {
            if (mark.position().compareTo(position) > 0) {
                position = mark.position(); // never backwards: a walk from the floor starts behind it
            }
            pendingMarks.remove();
        }
    }

    synchronized void recordSent(int bytes) {
        framesMoved++;
        bytesMoved += bytes;
    }

    synchronized void recordDamaged(LogPosition before, ShipStatus.Damage frame) {
        if (damage.size() < MAX_LISTED_PROBLEMS || damage.containsKey(frame.id())) {
            damage.put(frame.id(), new Problem(before, frame));
        } else {
            firstUnlistedProblem = min(firstUnlistedProblem, before);
        }
    }

    synchronized boolean isStuck(ChunkId piece) {
        return unshipped.containsKey(piece);
    }

    synchronized void recordStuck(LogPosition before, ShipStatus.Unshipped piece) {
        Stuck was = unshipped.get(piece.piece());
        if (was != null || unshipped.size() < MAX_STUCK_PIECES) {
            ShipStatus.Unshipped kept = unshipped.size() < MAX_LISTED_PROBLEMS
                    ? piece
                    : new ShipStatus.Unshipped(piece.piece(), piece.after(), List.of());
            unshipped.put(piece.piece(), new Stuck(was == null ? before : min(was.before(), before), kept));
        } else {
            firstUnlistedProblem = min(firstUnlistedProblem, before);
        }
    }

    synchronized void recordPresentAtPeer(ChunkId id) {
        damage.remove(id);
    }

    /** Forgets the unshipped pieces and damaged frames that no longer need shipping. */
    synchronized void forgetUnshipped(Predicate<ChunkId> obsolete) {
        unshipped.keySet().removeIf(obsolete);
        damage.keySet().removeIf(obsolete);
    }

    /** Records that the peer has the complete piece. Returns false if that was already known. */
    synchronized boolean recordCommitted(ChunkId piece) {
        unshipped.remove(piece);
        damage.remove(piece);
        if (committedPieces.put(piece, true) != null) {
            return false;
        }
        piecesCommitted++;
        if (committedPieces.size() > MAX_COMMITTED_PIECES) {
            committedPieces.remove(committedPieces.keySet().iterator().next());
        }
        return true;
    }

    synchronized int problemCount() {
        return damage.size() + unshipped.size() + (firstUnlistedProblem.equals(NO_POSITION) ? 0 : 1);
    }

    synchronized LogPosition position() {
        return position;
    }

    /**
     * Returns where the next walk starts: no later than the oldest damage. Earlier {@link #stuckPieces} are retried
     * individually.
     */
    synchronized LogPosition resumePosition() {
        LogPosition from = min(position, firstUnlistedProblem);
        for (Problem problem : damage.values()) {
            from = min(from, problem.before());
        }
        return from;
    }

    /** Returns where shipping must start after a restart: no later than the oldest problem. */
    synchronized LogPosition floor() {
        LogPosition floor = resumePosition();
        for (Stuck stuck : unshipped.values()) {
            floor = min(floor, stuck.before());
        }
        return floor;
    }

    /** Returns the unshipped pieces that a walk from the given position might not reach. */
    synchronized List<ShipStatus.Unshipped> stuckPieces(LogPosition walkFrom) {
        return unshipped.values().stream()
                .filter(stuck -> stuck.before().compareTo(walkFrom) <= 0)
                .map(Stuck::unshipped)
                .toList();
    }

    synchronized List<ShipStatus.Damage> damageList() {
        return damage.values().stream().map(Problem::damage).toList();
    }

    synchronized List<ShipStatus.Unshipped> unshippedList() {
        return unshipped.values().stream()
                .limit(MAX_LISTED_PROBLEMS)
                .map(Stuck::unshipped)
                .toList();
    }

    synchronized long framesMoved() {
        return framesMoved;
    }

    synchronized long bytesMoved() {
        return bytesMoved;
    }

    synchronized long piecesCommitted() {
        return piecesCommitted;
    }
}
