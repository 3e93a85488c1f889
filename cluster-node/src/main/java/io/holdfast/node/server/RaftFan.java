package io.holdfast.node.server;

import io.holdfast.replication.raft.RaftEvents;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.RecordEvent;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Passes Raft's events on to parts that are made after Raft has started. */
final class RaftFan implements RaftEvents {
    private final Set<RaftEvents> targets =
            java.util.Collections.synchronizedSet(new LinkedHashSet<>());

    void to(RaftEvents target) {
        targets.add(target);
    }

    private List<RaftEvents> all() {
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
            UUID lineage, ClusterState state, long timeMicros, List<RecordEvent> events) {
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
}
