package io.holdfast.node.retention;

import io.holdfast.chunk.gc.GcState;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Decides when the leader orders which GC step of a store. Pure. The store decides whether it obeys. */
final class GcScheduler {
    private GcScheduler() {}

    /** The GC step to order next. */
    enum Step {
        NOTHING,
        MARK,
        SWEEP
    }

    /**
     * A mark run that found unused chunks (fossils).
     *
     * @param madeMicros when it ran, by the leader's clock
     * @param sessions how many sessions from that time are still open
     * @param confirmed whether a second mark has also found the chunks unused
     */
    record Fossils(long madeMicros, int sessions, boolean confirmed) {}

    /**
     * Chooses the next step by the first rule that matches:
     *
     * <pre>
     * work is under way                                       nothing
     * a mark is confirmed, no sweep was tried within a period,
     *   and sweeps are not frozen                             SWEEP
     * a mark is due for its second, and none was tried since  MARK
     * no mark was tried within a period                       MARK
     * anything else                                           nothing
     * </pre>
     *
     * @param working whether the store is running a GC step
     * @param frozen whether a sweep would be refused, while marks should continue
     * @param marks the store's marks in the current epoch
     * @param grace the store's minimum time between a mark and its confirmation
     * @param period the period
     * @param lastMark leader's time of the newest mark that was tried
     * @param lastSweep leader's time of the newest sweep that was tried and deleted nothing
     */
    static Step nextStep(
            long nowMicros,
            boolean working,
            boolean frozen,
            List<Fossils> marks,
            Duration grace,
            Duration period,
            Optional<Long> lastMark,
            Optional<Long> lastSweep) {
        if (working) {
            return Step.NOTHING;
        }
        boolean triedSweep =
                lastSweep.filter(at -> nowMicros - at < Micros.of(period)).isPresent();
        if (!frozen && !triedSweep && marks.stream().anyMatch(Fossils::confirmed)) {
            return Step.SWEEP;
        }
        for (Fossils mark : marks) {
            long due = mark.madeMicros() + Micros.of(grace);
            boolean tried = lastMark.filter(at -> at >= due).isPresent();
            if (!mark.confirmed() && mark.sessions() == 0 && nowMicros >= due && !tried) {
                return Step.MARK;
            }
        }
        boolean triedMark =
                lastMark.filter(at -> nowMicros - at < Micros.of(period)).isPresent();
        return triedMark ? Step.NOTHING : Step.MARK;
    }

    /**
     * Whether a frozen store may be marked again. It keeps {@link GcState#MAX_RUNS} marks, and the last is reserved for the
     * mark that precedes its sweep.
     */
    static boolean canMarkAgain(int markCount) {
        return markCount < GcState.MAX_RUNS - 1;
    }
}
