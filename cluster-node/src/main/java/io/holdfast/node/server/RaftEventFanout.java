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
    private final Set<RaftHostEventListener> listeners = java.util.Collections.synchronizedSet(new LinkedHashSet<>());

    void addListener(RaftHostEventListener listener) {
        listeners.add(listener);
    }

    private List<RaftHostEventListener> snapshot() {
        synchronized (listeners) {
            return List.copyOf(listeners);
        }
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        snapshot().forEach(t -> t.applied(lineage, term, index, state));
    }

    @Override
    public void changed(UUID lineage, ClusterState state, long timeMicros, List<StateChangeEvent> events) {
        snapshot().forEach(t -> t.changed(lineage, state, timeMicros, events));
    }

    @Override
    public void leaderReady(UUID lineage, long term) {
        snapshot().forEach(t -> t.leaderReady(lineage, term));
    }

    @Override
    public void notLeader(UUID lineage) {
        snapshot().forEach(t -> t.notLeader(lineage));
    }

    @Override
    public void leaderChanged(UUID lineage, Optional<String> nodeId, long term) {
        snapshot().forEach(t -> t.leaderChanged(lineage, nodeId, term));
    }

    @Override
    public void noLeader(UUID lineage) {
        snapshot().forEach(t -> t.noLeader(lineage));
    }

    @Override
    public void membersChanged(UUID lineage) {
        snapshot().forEach(t -> t.membersChanged(lineage));
    }
}
