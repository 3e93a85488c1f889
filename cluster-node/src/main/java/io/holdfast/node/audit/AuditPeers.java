package io.holdfast.node.audit;

import io.holdfast.node.api.AuditApi;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import java.util.List;
import java.util.Optional;

/** The rest of the cluster, as one node's audit log needs it. */
public interface AuditPeers {
    String nodeId();

    /** The locally applied cluster state. */
    ClusterState state();

    /** Returns the id of the node that currently accepts writes, which may be this one. */
    Optional<String> leader();

    /** Writes to the cluster state. Throws an {@code ApiException} unless this node is the leader. */
    void submit(StateCommand.DeedsNoted command);

    /** Returns the ids of the other nodes, except those of an abandoned site. */
    List<String> otherNodes();

    /** Whether the node has responded recently. */
    boolean isReachable(String node);

    /** A client for another node, with this node's identity. */
    AuditApi clientFor(String node);
}
