package io.holdfast.node.service.routing;

import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.WriteAckRules;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.time.InstantSource;
import java.util.UUID;

/** Adapts this node's log and site state machine to {@link WriteAckWaiter}. */
public record WriteAckLogAdapter(
        RaftClusterStateStore stateStore, SiteStateMachineDriver controller, InstantSource clock)
        implements WriteAckWaiter.Leader {
    @Override
    public long protectedIndex() {
        return stateStore.protectedIndex();
    }

    @Override
    public long appliedIndex() {
        return stateStore.appliedIndex();
    }

    @Override
    public WriteAckRules.Lead leadership(UUID lineage) {
        if (!stateStore.lineage().equals(lineage) || !stateStore.isLeader()) {
            return WriteAckRules.Lead.LOST;
        }
        return controller.leadership();
    }

    /** Taken from the site state machine while this site is in command, otherwise from the cluster state. */
    @Override
    public ReplicationState replication() {
        return controller.state().mayCommand()
                ? controller.state().replication()
                : ReplicationState.valueOf(
                        stateStore.state().replicationStatus().mode().name());
    }

    @Override
    public ClusterState state() {
        return stateStore.state();
    }

    @Override
    public long nowMicros() {
        return Micros.now(clock);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public void await(long index, long millis) throws InterruptedException {
        boolean _ = stateStore.ackProgress().await(index, Duration.ofMillis(millis));
    }
}
