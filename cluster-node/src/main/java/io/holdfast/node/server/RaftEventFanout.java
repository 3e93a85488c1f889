package io.holdfast.node.server;

import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateChangeEvent;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Forwards Raft events to components that are created after Raft has started. */
final class RaftEventFanout implements RaftHostEventListener {
    private final Set<RaftHostEventListener> targets =
            java.util.Collections.synchronizedSet(new LinkedHashSet<>());

    void to(RaftHostEventListener target) {
        targets.add(target);
    }

    private List<RaftHostEventListener> all() {
        synchronized (targets) {
            return List.copyOf(targets);
        }
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        all().forEach(t -> t.applied(lineage, term, index, state));
    }

    @Override
    public void changed(
            UUID lineage, ClusterState state, long timeMicros, List<StateChangeEvent> events) {
        all().forEach(t -> t.changed(lineage, state, timeMicros, events));
    }

    @Override
    public void leaderReady(UUID lineage, long term) {
        all().forEach(t -> t.leaderReady(lineage, term));
    }

    @Override
    public void notLeader(UUID lineage) {
        all().forEach(t -> t.notLeader(lineage));
    }

    @Override
    public void leaderChanged(UUID lineage, Optional<String> nodeId, long term) {
        all().forEach(t -> t.leaderChanged(lineage, nodeId, term));
    }

    @Override
    public void noLeader(UUID lineage) {
        all().forEach(t -> t.noLeader(lineage));
    }

    @Override
    public void membersChanged(UUID lineage) {
        all().forEach(t -> t.membersChanged(lineage));
    }
}
