package io.holdfast.node.alerts;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.replication.state.ClusterState;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The cluster's health as one node sees it at one moment.
 *
 * @param needs the problems that {@code holdfast status} shows on that node
 * @param silent the unreachable nodes, except those of an abandoned site
 * @param peers for each other reachable node that has the cluster state, the names of the alerts that it cannot send
 */
public record HealthSnapshot(
        ClusterState state, List<Need> needs, Leader leader, Set<String> silent, Map<String, Set<String>> peers) {
    public HealthSnapshot {
        needs = List.copyOf(needs);
        silent = Set.copyOf(silent);
        peers = Map.copyOf(peers);
    }

    /** The leader of the active site, relative to the observing node. */
    public enum Leader {
        /** This node is the leader. */
        SELF,
        /** Another reachable node is the leader. */
        OTHER,
        /** No leader is known. */
        NONE
    }
}
