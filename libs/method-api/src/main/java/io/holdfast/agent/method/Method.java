package io.holdfast.agent.method;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;

/**
 * A backup method: backs up and restores one kind of data. Thread-safe: several jobs use one method at once.
 *
 * <p>{@link #source} and {@link #target} run while the node waits for a response. They only validate the order, throwing {@code
 * RpcErrors.refused} if it is invalid. The returned {@link Transfer} does the work once the job leaves the queue.
 */
public interface Method {
    /** The name that selects this method, as the first parameter of an identifier. */
    String name();

    /** The version that the agent reports for this method. */
    String version();

    /** The parameters that the input of a backup may have. */
    Parameters sourceParameters();

    /** The parameters that the output of a restore may have. */
    Parameters targetParameters();

    /** Validates a backup order, and returns the transfer that reads its source. */
    Transfer source(Backup backup);

    /** Validates the order of a continuous job, and returns the transfer that follows its source until {@link JobMonitor#finish}. */
    default Transfer follow(Backup backup) {
        throw RpcErrors.refused(
                "Method %s %s cannot protect a source continuously".formatted(name(), version()),
                "Upgrade or remove its package");
    }

    /** Validates a restore order, and returns the transfer that writes its target. */
    Transfer target(Restore restore);

    /** Whether the method obeys {@link RestoreOrder#getUndo}. The agent lets no other one replace anything that is to be saved. */
    default boolean savesFirst() {
        return false;
    }

    /** Deletes what a restore has moved aside, now that it can no longer be undone. See {@code UndoFolder.keepAside}. */
    default void discardAside(Map<String, String> aside, JobMonitor monitor) throws IOException {}

    /**
     * A backup that a node has ordered.
     *
     * @param piece the piece to create
     * @param keys encrypt the piece
     * @param incremental whether the method may skip what it knows to be unchanged
     * @param order the node's full order
     */
    record Backup(
            Identifier input,
            PieceWriter.Spec piece,
            ClientKeys keys,
            boolean incremental,
            Epoch epoch,
            BackupOrder order) {}

    /**
     * A restore that a node has ordered.
     *
     * @param header id of the PIECE frame
     * @param key decrypts the piece, and selects the state that the output names
     * @param order the node's full order; in a dry run the method must change nothing
     */
    record Restore(Identifier output, UUID job, UUID piece, ChunkId header, PieceKey key, RestoreOrder order) {
        public Restore {
            key = RestoreSpec.of(output).until().map(key::at).orElse(key);
        }
    }

    /** Moves the data of one job. */
    interface Transfer {
        /**
         * Runs the transfer and returns its outcome. An exception fails the job.
         *
         * @param storage an open session, which the caller closes
         */
        Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException;
    }

    /** A backup that reads a snapshot. The client's hooks run around {@link #take}, and not around the reading. */
    interface FromSnapshot extends Transfer {
        /** Does slow work that must precede the snapshot, before the client's hooks pause its applications. */
        default void prepare(JobMonitor monitor) throws IOException {}

        /** Takes the snapshot, before {@link #run}. An exception fails the job. */
        void take(JobMonitor monitor) throws IOException;

        /** Removes the snapshot, if one was taken. Called once, whatever the job's outcome. */
        void remove() throws IOException;
    }
}
