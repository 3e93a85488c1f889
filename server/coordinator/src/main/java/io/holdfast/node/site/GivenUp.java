package io.holdfast.node.site;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Site;
import java.util.Optional;

/** Whose word it is that the other site need not be waited for, and why it still holds. */
record GivenUp(String who, String why) {
    /** Declared lost, added and empty still, or lost to a failover and never level since: what was done here stands nowhere else. */
    static Optional<GivenUp> of(ClusterState state, Site own) {
        String other = "site " + own.peer().word();
        if (state.isAbandoned(own.peer())) {
            return state.abandoned().map(a -> new GivenUp(a.who(), other + " was declared lost"));
        }
        if (!state.hasOneSite()
                && !state.hasFilledDr()
                && own == Site.LOCAL
                && state.jobs().stream().noneMatch(JobRecord::isProtected)) {
            return Optional.of(new GivenUp("site add", other + " is new, and has no backup yet"));
        }
        if (state.forcedMicros() == 0 || state.epoch().site() != own) {
            return Optional.empty();
        }
        Command.EpochChange taken = state.epochs().getLast().change();
        return Optional.of(
                new GivenUp(
                        taken.operator(), other + " was given up, and has not been level since"));
    }
}
