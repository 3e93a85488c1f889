package io.holdfast.node.state;

import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import java.time.Duration;
import java.util.UUID;

/**
 * Read and write access to the replicated cluster state. {@link RaftClusterStateStore} is the one over Raft;
 * tests have one in memory.
 */
public interface ClusterStateStore {
    UUID lineage();

    void useLineage(UUID newLineage);

    ClusterState state();

    default StateQueries queries() {
        return StateQueries.of(state());
    }

    /** Writes a resource, whatever version it has now. */
    default void put(Resource resource) {
        submit(new StateCommand.PutResource(resource, StateCommand.ANY_VERSION));
    }

    /** Deletes a resource, whatever version it has now. */
    default void delete(UUID resource) {
        submit(new StateCommand.DeleteResource(resource, StateCommand.ANY_VERSION));
    }

    boolean isLeader();

    long appliedIndex();

    CommittedWrite submit(StateCommand command);

    CommittedWrite submit(StateCommand command, UUID operation);

    void submitAfterElection(StateCommand command, UUID operation) throws InterruptedException;

    /** Writes a change of epoch, on condition that {@code parent} is still the epoch. */
    void changeEpoch(StateCommand.EpochChange change, Epoch parent, UUID operation);

    boolean awaitProtected(long index, Duration timeout) throws InterruptedException;
}
