package io.holdfast.node.retention;

import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.Moment;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.util.Optional;

/**
 * Pauses automatic expiry for the undelete period after a recovery from a store, since the state backup may have missed a hold, a
 * longer retention or an {@code undelete}. Pure.
 */
final class PostRecoveryExpiryPause {
    private PostRecoveryExpiryPause() {}

    /** When the pause ends, epoch microseconds; 0 where there was no recovery. */
    static long until(ClusterState state, Duration delay) {
        return state.recoveredMicros() == 0
                ? 0
                : state.recoveredMicros() + delay.toMillis() * 1_000;
    }

    /** What a verdict is during the pause; empty after it. */
    static Optional<SiteRetentionPlan.Verdict> waiting(
            ClusterState state, Duration delay, long nowMicros, SiteRetentionPlan.Verdict verdict) {
        long until = until(state, delay);
        return nowMicros >= until
                ? Optional.empty()
                : Optional.of(
                        verdict.waits(
                                "the cluster was recovered from a store; nothing expires before "
                                        + Moment.of(until),
                                "the cluster was recovered recently"));
    }
}
