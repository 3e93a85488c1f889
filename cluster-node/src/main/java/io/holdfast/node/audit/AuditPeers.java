package io.holdfast.node.audit;

import io.holdfast.node.api.AuditApi;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import java.util.List;
import java.util.Optional;

/** The rest of the cluster, as one node's audit log needs it. */
public interface AuditPeers {
    /** This node's id. */
    String self();

    /** The locally applied cluster state. */
    ClusterState state();

    /** The node that takes writes now, which may be this one. */
    Optional<String> leader();

    /** Writes into the cluster state, which this node leads. Throws an {@code ApiException} otherwise. */
    void submit(StateCommand.DeedsNoted command);

    /** The other nodes, but for those of a site that is abandoned. */
    List<String> others();

    /** Whether another node has answered lately. */
    boolean isThere(String node);

    /** A client for another node, with this node's identity. */
    AuditApi ask(String node);
}
