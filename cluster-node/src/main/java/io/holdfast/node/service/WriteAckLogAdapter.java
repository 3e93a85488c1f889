package io.holdfast.node.service;

import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.WriteAckRules;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.UUID;

/** Adapts this node's log and site state machine to {@link WriteAckWaiter}. */
public record WriteAckLogAdapter(
        RaftClusterStateStore log, SiteStateMachineDriver controller, InstantSource clock)
        implements WriteAckWaiter.Leader {
    @Override
    public long protectedIndex() {
        return log.protectedIndex();
    }

    @Override
    public long appliedIndex() {
        return log.appliedIndex();
    }

    @Override
    public WriteAckRules.Lead lead(UUID lineage) {
        if (!log.lineage().equals(lineage) || !log.leads()) {
            return WriteAckRules.Lead.LOST;
        }
        return controller.lead();
    }

    /** Taken from the site state machine while this site is in command, otherwise from the cluster state. */
    @Override
    public ReplicationState replication() {
        return controller.state().mayCommand()
                ? controller.state().replication()
                : ReplicationState.valueOf(log.state().repl().mode().name());
    }

    @Override
    public ClusterState state() {
        return log.state();
    }

    @Override
    public long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public void await(long index, long millis) throws InterruptedException {
        boolean _ = log.acknowledged().await(index, Duration.ofMillis(millis));
    }
}
