package io.holdfast.replication.state;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.UUID;

/**
 * One GC operation that a leader ordered on a store. While unfinished it is the lease on that store's collector; starting
 * another run takes the lease over.
 *
 * @param storage the logical address of the storage
 * @param node the leader that ordered it
 * @param beganMicros the leader's time, epoch microseconds
 * @param endedMicros 0 while running
 * @param outcome DONE, WAITS, REFUSED, FAILED or UNKNOWN; empty while running
 * @param reasons why it was not done; at most {@link #MAX_REASONS}
 * @param frames the frames that a mark turned into fossils, or that a sweep deleted
 * @param bytes the size of those frames
 */
public record GcRun(
        UUID id,
        Endpoint storage,
        Site site,
        Work work,
        Epoch epoch,
        String node,
        long beganMicros,
        long endedMicros,
        String outcome,
        List<String> reasons,
        long frames,
        long bytes) {
    public static final int MAX_REASONS = 20;

    /** The phase of garbage collection. */
    public enum Work {
        /** Finds unreferenced frames. */
        MARK,
        /** Deletes the frames that two marks have found unreferenced. */
        SWEEP;

        static Work ofWord(String word) {
            return StateValueCodec.constant(Work.class, word, "garbage collection", "MARK or SWEEP");
        }
    }

    public GcRun {
        reasons = List.copyOf(reasons.subList(0, Math.min(reasons.size(), MAX_REASONS)));
    }

    GcRun withEnd(StateCommand.GcEnd end, long micros) {
        return new GcRun(
                id,
                storage,
                site,
                work,
                epoch,
                node,
                beganMicros,
                micros,
                end.outcome(),
                end.reasons(),
                end.frames(),
                end.bytes());
    }
}
