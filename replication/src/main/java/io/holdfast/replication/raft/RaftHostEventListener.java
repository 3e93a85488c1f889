package io.holdfast.replication.raft;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateChangeEvent;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Receives the events of a {@link RaftHost}. The methods run on threads of Raft, {@link #applied} in the order of
 * the log; they must return quickly and never throw.
 */
public interface RaftHostEventListener {
    /**
     * Everything up to an index is applied here, hence on this node's disk. Not called for every
     * index of a snapshot that was installed: the index may jump.
     */
    default void applied(UUID lineage, long term, long index, ClusterState state) {}

    /**
     * Reports one entry's changes, after {@link #applied}. Not called for installed snapshots or seeds. After a restart, the newest
     * entries are reapplied and reported again.
     *
     * @param state after the entry
     * @param timeMicros leader's time of the entry, epoch microseconds
     */
    default void changed(UUID lineage, ClusterState state, long timeMicros, List<StateChangeEvent> events) {}

    /** The leader has changed; empty if none is known. */
    default void leaderChanged(UUID lineage, Optional<String> nodeId, long term) {}

    /** This node leads and has applied everything from earlier terms: leader's work may start. */
    default void leaderReady(UUID lineage, long term) {}

    /** This node has lost leadership, and must stop the leader's work at once. */
    default void notLeader(UUID lineage) {}

    /** There has been no leader for Ratis' no-leader timeout. Repeated while that lasts. */
    default void noLeader(UUID lineage) {}

    default void membersChanged(UUID lineage) {}
}
