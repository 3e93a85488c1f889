package io.holdfast.node.site;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Site;
import java.util.Optional;

/** A declaration that the other site need not be awaited: who made it, and why it still applies. */
record SiteWaitWaiver(String operator, String reason) {
    /**
     * Returns a waiver if the other site was declared lost, is new and still empty, or has not been in sync since a failover.
     * In each case only this site has the current data.
     */
    static Optional<SiteWaitWaiver> of(ClusterState state, Site ownSite) {
        String other = "site " + ownSite.peer().word();
        if (state.isAbandoned(ownSite.peer())) {
            return state.abandonedSite().map(a -> new SiteWaitWaiver(a.who(), other + " was declared lost"));
        }
        if (!state.hasOneSite()
                && !state.hasSyncedDr()
                && ownSite == Site.LOCAL
                && state.jobs().stream().noneMatch(JobRecord::isProtected)) {
            return Optional.of(new SiteWaitWaiver("site add", other + " is new, and has no backup yet"));
        }
        if (state.forcedFailoverMicros() == 0 || state.epoch().site() != ownSite) {
            return Optional.empty();
        }
        StateCommand.EpochChange taken = state.epochs().getLast().change();
        return Optional.of(
                new SiteWaitWaiver(taken.operator(), other + " was abandoned, and has not been in sync since"));
    }
}
