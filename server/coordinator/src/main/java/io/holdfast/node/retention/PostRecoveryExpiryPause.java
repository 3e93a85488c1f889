package io.holdfast.node.retention;

import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.Moment;
import io.holdfast.node.view.ReturnedSiteViews;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.ReferentialIntegrity;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.Optional;

/**
 * Pauses automatic expiry while the cluster state may lack a hold, a longer retention or an {@code undelete}: for the undelete period
 * after a recovery from a store, and after a forced failover until the lost site's changes are merged. Pure.
 */
final class PostRecoveryExpiryPause {
    private static final DerivedValueCache.Key<Boolean> AWAITS_REVIEW_KEY = new DerivedValueCache.Key<>();

    private PostRecoveryExpiryPause() {}

    /** Returns when the pause ends; 0 if there is none. */
    static long endMicros(ClusterState state, Duration delay) {
        return awaitsReview(state)
                ? Long.MAX_VALUE
                : Math.max(endAfterRecoveryMicros(state, delay), endAfterFailoverMicros(state, delay));
    }

    private static long endAfterRecoveryMicros(ClusterState state, Duration delay) {
        return state.recoveredMicros() == 0 ? 0 : state.recoveredMicros() + Micros.of(delay);
    }

    /** A replaced site has no report to hand over, and goes straight to CATCHUP. */
    private static long endAfterFailoverMicros(ClusterState state, Duration delay) {
        if (state.forcedFailoverMicros() == 0
                || state.hasOneSite()
                || state.replicationStatus().mode() == ReplicationStatus.Mode.CATCHUP
                || ReturnedSiteViews.lastForcedFailover(state)
                        .filter(forced -> !ReturnedSiteViews.isHandoverComplete(state, forced))
                        .isEmpty()) {
            return 0;
        }
        return state.abandonedSite()
                .map(site -> site.timeMicros() + Micros.of(delay))
                .orElse(Long.MAX_VALUE);
    }

    private static boolean awaitsReview(ClusterState state) {
        return state.derived()
                .get(
                        AWAITS_REVIEW_KEY,
                        () -> state.divergenceReports().stream()
                                .filter(DivergenceReport::isOpen)
                                .flatMap(report -> report.resources().stream())
                                .anyMatch(item -> ReferentialIntegrity.lacksRetentionChange(state, item)));
    }

    /** Returns the postponed verdict during the pause; empty after it. */
    static Optional<SiteRetentionPlan.Verdict> postpone(
            ClusterState state, Duration delay, long nowMicros, SiteRetentionPlan.Verdict verdict) {
        long until = endAfterRecoveryMicros(state, delay);
        if (nowMicros < until) {
            return Optional.of(verdict.deferExpiry(
                    "the cluster was recovered from a store; nothing expires before " + Moment.of(until),
                    "the cluster was recovered recently"));
        }
        return nowMicros >= endMicros(state, delay) || verdict.expiringSites().isEmpty()
                ? Optional.empty()
                : Optional.of(verdict.deferExpiry(
                        "the other site may have a hold or a longer retention; see: holdfast reconcile",
                        "the other site is not reconciled"));
    }
}
