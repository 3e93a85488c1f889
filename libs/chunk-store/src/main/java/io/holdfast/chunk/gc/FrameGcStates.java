package io.holdfast.chunk.gc;

import io.holdfast.chunk.FrameSet;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The GC state of each frame of a store (LIVE, FOSSIL of a run, or DELETED), and the frames that sessions pin. Frames
 * are named by their number in the log. Deterministic; no I/O. Not thread-safe: the store calls it
 * under its lock, so that a resurrection and a deletion of the same frame cannot both happen.
 *
 * <p>The numbered G rules are defined in libs/chunk-store/GC.md.
 */
public final class FrameGcStates {
    private final SortedMap<Long, BitSet> fossilsByRun = new TreeMap<>();
    private final BitSet deleted = new BitSet();
    private final Map<UUID, FrameSet> pinsBySession = new HashMap<>();

    public enum Fate {
        /** Stored and not marked as garbage. */
        LIVE,
        /** Stored, but found unreferenced by a mark. */
        FOSSIL,
        /** Removed from the store, although its bytes may still be on disk. */
        DELETED
    }

    public Fate fate(int frame) {
        if (deleted.get(frame)) {
            return Fate.DELETED;
        }
        return fossilRun(frame) == 0 ? Fate.LIVE : Fate.FOSSIL;
    }

    /** The run whose fossil this frame is; 0 for none. */
    public long fossilRun(int frame) {
        for (Map.Entry<Long, BitSet> run : fossilsByRun.entrySet()) {
            if (run.getValue().get(frame)) {
                return run.getKey();
            }
        }
        return 0;
    }

    /**
     * Pins a frame for a session, and resurrects it if it is a fossil (G2).
     *
     * @return false when it is DELETED: it is not held, and nothing is pinned
     */
    public boolean pin(UUID session, int frame) {
        if (!resurrect(frame)) {
            return false;
        }
        pinsBySession.computeIfAbsent(session, s -> new FrameSet()).add(frame);
        return true;
    }

    /** Makes a fossil live again. @return false when it is DELETED */
    public boolean resurrect(int frame) {
        if (deleted.get(frame)) {
            return false;
        }
        fossilsByRun.values().forEach(fossils -> fossils.clear(frame));
        return true;
    }

    /** About how much memory the pins of a session take. */
    public long pinBytes(UUID session) {
        FrameSet some = pinsBySession.get(session);
        return some == null ? 0 : some.heapBytes();
    }

    /** Ends the pins of a session. */
    public void release(UUID session) {
        pinsBySession.remove(session);
    }

    /** Frames that some session pins. */
    public BitSet pinnedFrames() {
        BitSet all = new BitSet();
        pinsBySession.values().forEach(some -> some.forEach(all::set));
        return all;
    }

    /**
     * Turns the frames that a mark did not reach into fossils.
     *
     * @param run its number
     * @param adopts runs whose fossils become those of this one
     * @param reached frames that it reached
     * @param end number of the first frame that is younger than the walk
     * @return how many new fossils there are
     */
    public int fossilise(long run, Set<Long> adopts, BitSet reached, int end) {
        for (long other : adopts) {
            BitSet fossils = fossilsByRun.remove(other);
            if (fossils != null) {
                fossilsByRun.computeIfAbsent(run, r -> new BitSet()).or(fossils);
            }
        }
        BitSet left = new BitSet();
        left.set(0, end);
        left.andNot(reached);
        left.andNot(deleted);
        left.andNot(pinnedFrames());
        fossilsByRun.values().forEach(left::andNot);
        if (!left.isEmpty()) {
            fossilsByRun.computeIfAbsent(run, r -> new BitSet()).or(left);
        }
        return left.cardinality();
    }

    /** Resurrects every fossil among these. */
    public void resurrectAll(BitSet reached) {
        fossilsByRun.values().forEach(fossils -> fossils.andNot(reached));
    }

    /** Deletes the fossils of these runs. @return what was deleted */
    public BitSet delete(Set<Long> runNumbers) {
        BitSet removed = new BitSet();
        for (long run : runNumbers) {
            BitSet fossils = fossilsByRun.remove(run);
            if (fossils != null) {
                removed.or(fossils);
            }
        }
        deleted.or(removed);
        return removed;
    }

    /** Returns those of the given runs that have no fossils. */
    public Set<Long> emptyRuns(Set<Long> runNumbers) {
        Set<Long> empty = new java.util.TreeSet<>(runNumbers);
        empty.removeIf(
                run -> fossilsByRun.containsKey(run) && !fossilsByRun.get(run).isEmpty());
        return empty;
    }

    /** The fossils of every run, as copies. */
    public SortedMap<Long, BitSet> fossils() {
        SortedMap<Long, BitSet> copy = new TreeMap<>();
        fossilsByRun.forEach((run, fossils) -> copy.put(run, (BitSet) fossils.clone()));
        return copy;
    }

    public FrameGcStates copy() {
        FrameGcStates copy = new FrameGcStates();
        copy.fossilsByRun.putAll(fossils());
        copy.deleted.or(deleted);
        pinsBySession.forEach((session, some) ->
                copy.pinsBySession.computeIfAbsent(session, s -> new FrameSet()).addAll(some));
        return copy;
    }

    /** The deleted frames, as a copy. */
    public BitSet deletedFrames() {
        return (BitSet) deleted.clone();
    }

    /** Resets to the state of a newly opened store, with only these frames deleted. */
    public void reset(BitSet removed) {
        fossilsByRun.clear();
        pinsBySession.clear();
        deleted.clear();
        deleted.or(removed);
    }
}
