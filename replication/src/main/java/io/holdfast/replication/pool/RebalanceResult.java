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
        FailedFetches.Summary failures) {
    static final RebalanceResult NONE = failed("", "");

    static RebalanceResult failed(String pool, String problem) {
        return new RebalanceResult(pool, LogPosition.START, Set.of(), false, 0, problem, FailedFetches.Summary.NONE);
    }

    /** Whether the next pass must scan everything. Otherwise it only retries the failed pieces. */
    boolean needsFullScan() {
        return !problem.isEmpty() || failures.blocksChange();
    }

    /** Returns all problems and notes, for display. */
    List<String> messages() {
        return Stream.concat(damageMessages().stream(), failures.notes().stream())
                .toList();
    }

    /** Returns the messages about backups that may be incomplete. */
    List<String> damageMessages() {
        return problem.isEmpty() ? failures.damage() : List.of(problem);
    }
}
