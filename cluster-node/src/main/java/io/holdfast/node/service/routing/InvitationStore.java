package io.holdfast.node.service.routing;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import java.util.List;

/** This node's access to the cluster state, for redeeming invitations. */
public interface InvitationStore {
    /** Returns the locally applied state. */
    ClusterState state();

    /** Whether this node leads the active site. */
    boolean isActiveLeader();

    /** Writes the commands in order, and waits for the other site if it is reachable. */
    void write(List<StateCommand> commands);
}
