package io.holdfast.replication.state;

import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.JobKind;
import java.util.Optional;
import java.util.UUID;

/**
 * A job whose state at a returned site differs from that in the surviving lineage.
 *
 * @param kind {@code backup}, {@code restore}, ...
 * @param state its state at the returned site
 * @param openedMicros the leader's time, epoch microseconds
 * @param endedMicros 0 if it was still open
 * @param fate how reconciliation treats it
 * @param theirs the returned site's piece
 * @param ours the surviving lineage's piece; only for {@link Fate#CORRUPTION}
 * @param message the returned site's message
 */
public record DivergentJob(
        UUID job,
        String kind,
        UUID client,
        JobState state,
        long openedMicros,
        long endedMicros,
        Fate fate,
        Optional<ChunkId> theirs,
        Optional<ChunkId> ours,
        String message) {
    /** Whether the job writes to a store. */
    public boolean isBackup() {
        return JobKind.of(kind, null).writesBackup();
    }

    /** How reconciliation treats a divergent job. */
    public enum Fate {
        /** Its piece is taken over (RECOVERED_FROM_DIVERGENCE). */
        RECOVERED,
        /** The job was unfinished at the returned site; its stored data stays unreferenced. */
        ABORTED,
        /** The job ended without a piece, and is kept as history only. */
        HISTORY,
        /** The sites have different pieces for this job; verify both. */
        CORRUPTION
    }
}
