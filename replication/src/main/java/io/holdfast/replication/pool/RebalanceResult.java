package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The result of one pass of a {@link PoolRebalancer}.
 *
 * @param pool the pool's {@link PoolSyncStatus#mark}
 * @param through the log position up to which the member has its share of all pieces except {@code skipped}
 * @param damage the store's count of damaged frames when the pass began; no piece needs those that are still damaged
 * @param problem why the pass could not establish what the member has; empty on success
 * @param failures the pieces whose share could not be fetched
 */
record RebalanceResult(
        String pool,
        LogPosition through,
        Set<ChunkId> skipped,
        boolean drained,
        long damage,
        String problem,
        FailedFetches.Summary arrears) {
    static final RebalanceResult NONE = failed("", "");

    static RebalanceResult failed(String of, String why) {
        return new RebalanceResult(
                of, LogPosition.START, Set.of(), false, 0, why, FailedFetches.Summary.NONE);
    }

    /** Whether the next pass must scan everything. Otherwise it only retries the failed pieces. */
    boolean isToRepeat() {
        return !problem.isEmpty() || arrears.barsChange();
    }

    /** Returns all problems and notes, for display. */
    List<String> trouble() {
        return Stream.concat(hurts().stream(), arrears.notes().stream()).toList();
    }

    /** Returns the messages about backups that may be incomplete. */
    List<String> hurts() {
        return problem.isEmpty() ? arrears.damage() : List.of(problem);
    }
}
