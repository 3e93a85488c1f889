package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.util.Set;

/**
 * What a pass of a {@link Leveller} has found.
 *
 * @param pool its {@link PoolStanding#mark}
 * @param through up to here the member has its share of the pieces in its log, but for {@code skipped}
 * @param damage how many frames its store had found damaged when it began; it needs none of those that still are
 * @param problem why it is not level; empty when it is
 * @param cramped what it has put off for want of room, for people; empty for nothing
 */
record Found(
        String pool,
        LogPosition through,
        Set<ChunkId> skipped,
        boolean drained,
        long damage,
        String problem,
        String cramped) {
    static final Found NONE = failed("", "");

    static Found failed(String of, String why) {
        return new Found(of, LogPosition.START, Set.of(), false, 0, why, "");
    }

    /** What is left to do, for people; empty for nothing. */
    String trouble() {
        return problem.isEmpty() ? cramped : problem;
    }
}
