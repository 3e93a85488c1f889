package io.holdfast.node.state;

import io.holdfast.replication.raft.Written;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.standard.Epoch;
import java.time.Duration;
import java.util.UUID;

/**
 * The record that the nodes share, as the rest of a node reads and writes it. {@link ClusterLog} is the one over Raft;
 * tests have one in memory.
 */
public interface ClusterRecord {
    UUID lineage();

    void use(UUID newLineage);

    ClusterState state();

    boolean leads();

    long appliedIndex();

    Written submit(Command command);

    Written submit(Command command, UUID operation);

    void submitOnceLed(Command command, UUID operation) throws InterruptedException;

    /** Writes a change of epoch, on condition that {@code parent} is still the epoch. */
    void changeEpoch(Command.EpochChange change, Epoch parent, UUID operation);

    boolean awaitProtected(long index, Duration timeout) throws InterruptedException;
}
