package io.holdfast.node.access;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** The cluster state and its leader, as {@link ApprovalGate} needs them. */
public interface ApprovalClusterAccess {
    /** The locally applied cluster state. */
    ClusterState state();

    /** Runs an operation at the leader of the active site, which may be this node. */
    <T> T atLeader(Function<NodeApi, T> remote, Supplier<T> local);

    /** Writes in order, bypassing the ack policy, since the pending request may be to change that policy. */
    Saved<?> write(List<StateCommand> commands);

    /** Returns the implementation that a running node uses. */
    static ApprovalClusterAccess of(RaftClusterStateStore stateStore, LeaderRouter router) {
        return new ApprovalClusterAccess() {
            @Override
            public ClusterState state() {
                return stateStore.state();
            }

            @Override
            public <T> T atLeader(Function<NodeApi, T> remote, Supplier<T> local) {
                return router.write(remote, local);
            }

            @Override
            public Saved<?> write(List<StateCommand> commands) {
                return router.writeLocally(commands);
            }
        };
    }
}
