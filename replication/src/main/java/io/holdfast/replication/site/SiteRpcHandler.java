package io.holdfast.replication.site;

import io.holdfast.modeswitch.SiteAck;
import io.holdfast.modeswitch.SiteAckTracker;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Epoch;
import io.holdfast.transport.epoch.StaleEpochException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Handles calls from other nodes. Methods run on virtual threads, several at once, and may block. A {@link StaleEpochException}
 * reaches the caller as STALE_EPOCH, an {@link IllegalArgumentException} as REFUSED, a
 * {@link io.holdfast.replication.raft.SubmitException.Unavailable} as UNAVAILABLE.
 */
public interface SiteRpcHandler {
    /**
     * What the leader answers to an acknowledgement.
     *
     * @param protectedIndex as in {@link SiteAckTracker#protectedIndex}
     * @param admitted whether the member counts
     */
    record AckAnswer(long protectedIndex, boolean admitted) {}

    /** A member has applied something. Must not block. */
    AckAnswer ack(SiteAck ack);

    /**
     * Returns this node's identity and status.
     *
     * @param callerEpoch the highest epoch that the caller knows
     */
    NodeDescription describe(Optional<Epoch> callerEpoch) throws IOException;

    /**
     * Raises the promise: durable, and the gate for acknowledgements of lower epochs closed, when
     * this returns.
     *
     * @return the promise now
     */
    Epoch promise(Epoch epoch, String reason) throws IOException, StaleEpochException;

    /** All this member holds of a lineage. {@code epoch} must have been promised. */
    LogTail readTail(UUID lineage, Epoch epoch) throws IOException, StaleEpochException;

    /**
     * All this member holds of the newest lineage that it has whole ({@link
     * io.holdfast.modeswitch.LogTailRank}). {@code epoch} must have been promised.
     */
    LogTail readNewestTail(Epoch epoch) throws IOException, StaleEpochException;

    /**
     * Opens a lineage.
     *
     * @param join whether it runs already
     * @return index applied here; -1 for nothing
     */
    long openLineage(RaftGroupSpec spec, Epoch epoch, boolean join)
            throws IOException, StaleEpochException;

    /** Closes and archives a lineage. @return where it lies; empty when it was not there */
    Optional<Path> closeLineage(UUID lineage, Epoch epoch, String reason)
            throws IOException, StaleEpochException;

    /** Records the jobs that a returned site had completed. Served by the leader. */
    JobMergeResult recover(Epoch epoch, UUID fromLineage, List<JobRecord> jobs)
            throws IOException, StaleEpochException;

    /**
     * Whether this witness has lost these members, too.
     *
     * @param candidate who asks, and leads in {@code term}
     * @param question number of the question
     */
    boolean askWitness(String candidate, Set<String> lost, long term, long question)
            throws IOException;

    /**
     * Records a part of what a returned site hands over: a {@link
     * io.holdfast.replication.state.StateCommand.ReportBegin}, a chunk, or the end. Served by the leader.
     */
    void handOver(Epoch epoch, CommandEntry part) throws IOException, StaleEpochException;
}
