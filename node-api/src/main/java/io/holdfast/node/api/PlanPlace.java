package io.holdfast.node.api;

import io.holdfast.node.api.PlanRun.State;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Where the applications of a recovery plan are.
 *
 * @param clients their names
 * @param run its newest run that is neither a test nor a dry run; absent, like its state, without one
 */
public record PlanPlace(
        String plan,
        List<String> clients,
        Place place,
        @Nullable UUID run,
        @Nullable State runState) {
    public PlanPlace {
        clients = List.copyOf(clients);
    }

    /** By the machines that are in service, and by the plan's last complete run, which has started the applications. */
    public enum Place {
        LOCAL,
        DR,
        /** Only some of its data is in service at DR, or its applications were last started at the other site. */
        BETWEEN
    }

    public boolean hasOpenRun() {
        return runState != null && !runState.hasEnded();
    }
}
