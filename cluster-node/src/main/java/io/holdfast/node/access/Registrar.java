package io.holdfast.node.access;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.service.Serving;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** The record and its leader, as {@link FourEyes} needs them. */
public interface Registrar {
    /** What is applied here. */
    ClusterState state();

    /** Does something at the leader of the active site: there, or here. */
    <T> T atLeader(Function<NodeApi, T> there, Supplier<T> here);

    /** Writes in order, whatever the ack policy: what waits may be the wish to change that. */
    Saved<?> write(List<Command> commands);

    /** That of a running node. */
    static Registrar of(ClusterLog log, Serving serving) {
        return new Registrar() {
            @Override
            public ClusterState state() {
                return log.state();
            }

            @Override
            public <T> T atLeader(Function<NodeApi, T> there, Supplier<T> here) {
                return serving.write(there, here);
            }

            @Override
            public Saved<?> write(List<Command> commands) {
                return serving.written(commands);
            }
        };
    }
}
