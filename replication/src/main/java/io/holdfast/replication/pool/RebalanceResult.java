package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The result of one pass of a {@link PoolRebalancer}.
 *
 * @param pool its {@link PoolSyncStatus#mark}
 * @param through up to here the member has its share of the pieces in its log, but for {@code skipped}
 * @param damage how many frames its store had found damaged when it began; it needs none of those that still are
 * @param problem why it cannot say what it has; empty when it can
 * @param arrears of the pieces of which it has not got its share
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

    /** What is left to do, for display. */
    List<String> trouble() {
        return Stream.concat(hurts().stream(), arrears.notes().stream()).toList();
    }

    /** The part of that which concerns backups. */
    List<String> hurts() {
        return problem.isEmpty() ? arrears.damage() : List.of(problem);
    }
}
