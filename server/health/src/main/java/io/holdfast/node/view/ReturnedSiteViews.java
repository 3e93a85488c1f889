package io.holdfast.node.view;

import io.holdfast.node.state.ApiErrors;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.StateCommand;
import java.util.Optional;

/** Reports the reconciliation progress of a site that returns after a forced failover. Pure. */
public final class ReturnedSiteViews {
    private ReturnedSiteViews() {}

    /** The newest forced change of the active site. */
    public static Optional<StateCommand.EpochChange> lastForcedFailover(ClusterState state) {
        return state.epochs().stream()
                .map(EpochRecord::change)
                .filter(c -> c.kind().isFailover())
                .reduce((_, later) -> later);
    }

    /** Returns the divergence report that the site lost in this failover has handed over, if any. */
    public static Optional<DivergenceReport> report(ClusterState state, StateCommand.EpochChange forced) {
        return state.divergenceReports().stream()
                .filter(r -> Optional.of(r.lineage()).equals(forced.parentLineage()))
                .findFirst();
    }

    /**
     * Whether a majority of the lost site's members have handed over their changes, so that no acknowledged write can be
     * missing.
     */
    public static boolean isHandoverComplete(ClusterState state, StateCommand.EpochChange forced) {
        if (forced.parentLineage().equals(Optional.of(forced.lineage()))) {
            return true; // in one lineage (P3) nothing that was acknowledged can be missing
        }
        int members = state.mbr()
                .map(m -> m.nodes(forced.epoch().site().peer()).size())
                .orElse(1);
        return report(state, forced)
                .filter(r -> r.members().size() > members / 2)
                .isPresent();
    }

    /** Refuses a switchover while a report waits for its signature. */
    public static void requireReportsSigned(ClusterState state, String role) {
        state.divergenceReports().stream()
                .filter(DivergenceReport::isOpen)
                .findFirst()
                .ifPresent(report -> {
                    throw ApiErrors.refusedIn(
                            state.epoch(),
                            role,
                            ClusterState.unsignedReportMessage(report),
                            "See: holdfast reconcile; then: holdfast reconcile sign");
                });
    }
}
