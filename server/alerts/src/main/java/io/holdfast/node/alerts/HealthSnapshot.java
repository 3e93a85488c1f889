package io.holdfast.node.alerts;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.replication.state.ClusterState;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The cluster's health as one node sees it at one moment.
 *
 * @param needs as {@code holdfast status} has them there
 * @param leader who leads the active site
 * @param silent the other nodes that do not answer, but for those of an abandoned site
 * @param peers the other nodes that answer and have the cluster state, each with the names of the alerts that it cannot send
 */
public record HealthSnapshot(
        ClusterState state,
        List<Need> needs,
        Leader leader,
        Set<String> silent,
        Map<String, Set<String>> peers) {
    /** Copies the collections. */
    public HealthSnapshot {
        needs = List.copyOf(needs);
        silent = Set.copyOf(silent);
        peers = Map.copyOf(peers);
    }

    /** Who leads the active site. */
    public enum Leader {
        /** The node that sees. */
        SELF,
        /** One that answers it. */
        OTHER,
        /** Nobody, as far as it can tell. */
        NONE
    }
}
