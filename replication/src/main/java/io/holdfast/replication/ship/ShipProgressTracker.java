package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tracks a shipper's progress: the peer's position, what blocks it, and which pieces have arrived. Does no I/O; written by the shipper's thread, read by any.
 *
 * <p>{@link #position} is how far everything has been processed and acknowledged. {@link #floor} is where a later run must restart,
 * because something before {@code position} could not be shipped. Only the floor is persisted. While this tracker lives, failed
 * pieces are retried individually ({@link #resume}): offered frames are not collected at the peer, so one piece must not cause the
 * whole log after it to be offered again.
 */
final class ShipProgressTracker {
    /** Further problems are not listed, but still hold back the {@link #floor}. */
    static final int MAX_LISTED = 1_000;

    /** Further unshipped pieces are not tracked, but still hold back the {@link #floor}. */
    private static final int MAX_STUCK = 100_000;

    /** How many committed pieces are remembered, to avoid counting one twice. */
    static final int MAX_PIECES = 100_000;

    private record Mark(long sequence, LogPosition position) {}

    private record Problem(LogPosition before, ShipStatus.Damage damage) {}

    private record Stuck(LogPosition before, ShipStatus.Unshipped unshipped) {}

    private final ArrayDeque<Mark> marks = new ArrayDeque<>();
    private final Map<ChunkId, Problem> damage = new LinkedHashMap<>();
    private final Map<ChunkId, Stuck> unshipped = new LinkedHashMap<>();
    private final Map<ChunkId, Boolean> pieces = new LinkedHashMap<>();
    private LogPosition position = LogPosition.START;
    private LogPosition unlisted = NOTHING;
    private long framesMoved;
    private long bytesMoved;
    private long piecesCommitted;

    private static final LogPosition NOTHING = new LogPosition(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Resets the tracker to a position, for a new peer. */
    synchronized void begin(LogPosition from) {
        marks.clear();
        damage.clear();
        unshipped.clear();
        pieces.clear();
        unlisted = NOTHING;
        position = from;
    }

    /** Forgets the frames in flight, which will be offered again. */
    synchronized void reconnect() {
        marks.clear();
    }

    /** Records that the position may advance to {@code after} once {@code sequence} is durable at the peer. */
    synchronized void mark(long sequence, LogPosition after) {
        Mark last = marks.peekLast();
        if (last != null && last.sequence() == sequence) {
            marks.removeLast();
        }
        marks.add(new Mark(sequence, after));
    }

    /** Advances the position, now that all frames up to {@code sequence} are durable at the peer. */
    synchronized void durable(long sequence) {
        for (Mark mark = marks.peek();
                mark != null && mark.sequence() <= sequence;
                mark = marks.peek()) {
            if (mark.position().compareTo(position) > 0) {
                position = mark.position(); // never backwards: a walk from the floor starts behind it
            }
            marks.remove();
        }
    }

    synchronized void moved(int bytes) {
        framesMoved++;
        bytesMoved += bytes;
    }

    synchronized void damaged(LogPosition before, ShipStatus.Damage what) {
        if (damage.size() < MAX_LISTED || damage.containsKey(what.id())) {
            damage.put(what.id(), new Problem(before, what));
        } else {
            unlisted = least(unlisted, before);
        }
    }

    synchronized boolean isStuck(ChunkId piece) {
        return unshipped.containsKey(piece);
    }

    synchronized void stuck(LogPosition before, ShipStatus.Unshipped what) {
        Stuck was = unshipped.get(what.piece());
        if (was != null || unshipped.size() < MAX_STUCK) {
            ShipStatus.Unshipped kept =
                    unshipped.size() < MAX_LISTED
                            ? what
                            : new ShipStatus.Unshipped(what.piece(), what.after(), List.of());
            unshipped.put(
                    what.piece(),
                    new Stuck(was == null ? before : least(was.before(), before), kept));
        } else {
            unlisted = least(unlisted, before);
        }
    }

    synchronized void held(ChunkId id) {
        damage.remove(id);
    }

    /** Forgets the unshipped pieces and damaged frames that no longer need shipping. */
    synchronized void forgetUnshipped(Predicate<ChunkId> gone) {
        unshipped.keySet().removeIf(gone);
        damage.keySet().removeIf(gone);
    }

    /** Records that the peer has the complete piece. Returns false if that was already known. */
    synchronized boolean committed(ChunkId piece) {
        unshipped.remove(piece);
        damage.remove(piece);
        if (pieces.put(piece, true) != null) {
            return false;
        }
        piecesCommitted++;
        if (pieces.size() > MAX_PIECES) {
            pieces.remove(pieces.keySet().iterator().next());
        }
        return true;
    }

    synchronized int problems() {
        return damage.size() + unshipped.size() + (unlisted.equals(NOTHING) ? 0 : 1);
    }

    synchronized LogPosition position() {
        return position;
    }

    /**
     * Returns where the next walk starts: no later than the oldest damage. Earlier {@link #stuckPieces} are retried
     * individually.
     */
    synchronized LogPosition resume() {
        LogPosition from = least(position, unlisted);
        for (Problem problem : damage.values()) {
            from = least(from, problem.before());
        }
        return from;
    }

    /** Returns where shipping must start after a restart: no later than the oldest problem. */
    synchronized LogPosition floor() {
        LogPosition floor = resume();
        for (Stuck stuck : unshipped.values()) {
            floor = least(floor, stuck.before());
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
        List<ShipStatus.Damage> list = new ArrayList<>();
        damage.values().forEach(problem -> list.add(problem.damage()));
        return list;
    }

    synchronized List<ShipStatus.Unshipped> unshippedList() {
        List<ShipStatus.Unshipped> list = new ArrayList<>();
        unshipped.values().stream().limit(MAX_LISTED).forEach(stuck -> list.add(stuck.unshipped()));
        return list;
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

    private static LogPosition least(LogPosition a, LogPosition b) {
        return a.compareTo(b) <= 0 ? a : b;
    }
}
