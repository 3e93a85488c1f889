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
     * The leader's reply to an acknowledgement.
     *
     * @param protectedIndex as in {@link SiteAckTracker#protectedIndex}
     * @param admitted whether the member's acknowledgements count
     */
    record AckAnswer(long protectedIndex, boolean admitted) {}

    /** Handles a member's acknowledgement of its applied index. Must not block. */
    AckAnswer ack(SiteAck ack);

    /**
     * Returns this node's identity and status.
     *
     * @param callerEpoch the highest epoch that the caller knows
     */
    NodeDescription describe(Optional<Epoch> callerEpoch) throws IOException;

    /**
     * Durably raises the promise, and stops acknowledging lower epochs, before returning.
     *
     * @return the current promise
     */
    Epoch promise(Epoch epoch, String reason) throws IOException, StaleEpochException;

    /** Returns this member's state and log tail of a lineage. {@code epoch} must have been promised. */
    LogTail readTail(UUID lineage, Epoch epoch) throws IOException, StaleEpochException;

    /** Like {@link #readTail}, for the newest lineage that is complete here ({@link io.holdfast.modeswitch.LogTailRank}). */
    LogTail readNewestTail(Epoch epoch) throws IOException, StaleEpochException;

    /**
     * Opens a lineage.
     *
     * @param join whether the lineage is already running elsewhere
     * @return the locally applied index; -1 for none
     */
    long openLineage(RaftGroupSpec spec, Epoch epoch, boolean join) throws IOException, StaleEpochException;

    /** Records the jobs that a returned site had completed. Served by the leader. */
    JobMergeResult mergeJobs(Epoch epoch, UUID fromLineage, List<JobRecord> jobs)
            throws IOException, StaleEpochException;

    /**
     * Whether this witness has also lost contact with the given members.
     *
     * @param candidate the asking node, which leads in {@code term}
     * @param question the sequence number of the request
     */
    boolean askWitness(String candidate, Set<String> lost, long term, long question) throws IOException;

    /**
     * Records a part of a returned site's divergence report: a {@link
     * io.holdfast.replication.state.StateCommand.ReportBegin}, a chunk, or the end. Served by the leader.
     */
    void receiveReportPart(Epoch epoch, CommandEntry part) throws IOException, StaleEpochException;
}
