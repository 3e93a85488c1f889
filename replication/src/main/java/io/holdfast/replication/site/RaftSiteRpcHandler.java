package io.holdfast.replication.site;

import io.holdfast.modeswitch.SiteAck;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the Raft-related calls between nodes. Every call that changes something checks the epoch against the durable promise
 * first. Thread-safe.
 */
public class RaftSiteRpcHandler implements SiteRpcHandler {
    private final RaftHost host;
    private final UUID incarnation;
    private final String nodeId;
    private final EpochGuard epochGuard;
    private final SiteAckSender ackSender;
    private final Supplier<NodeSiteStatus> status;
    private volatile @Nullable SiteAckWaiter ackWaiter;

    /**
     * @param epochGuard holds the node's durable promise
     * @param ackSender stops acknowledging lower epochs after each promise
     * @param status queried for each description
     */
    public RaftSiteRpcHandler(
            RaftHost host, EpochGuard epochGuard, SiteAckSender ackSender, Supplier<NodeSiteStatus> status) {
        this.host = host;
        this.nodeId = host.localMember(false, 0).nodeId();
        this.incarnation = host.localMember(false, 0).incarnation();
        this.epochGuard = epochGuard;
        this.ackSender = ackSender;
        this.status = status;
    }

    /** Sets the receiver of acknowledgements: present while this node leads, otherwise empty. */
    public void setAckWaiter(Optional<SiteAckWaiter> waiter) {
        ackWaiter = waiter.orElse(null);
    }

    @Override
    public AckAnswer ack(SiteAck ack) {
        SiteAckWaiter current = ackWaiter;
        if (current == null || !current.tracker().lineage().equals(ack.lineage())) {
            return new AckAnswer(-1, false);
        }
        try {
            boolean counts = current.recordAck(ack, host.lastIndex(ack.lineage()));
            return new AckAnswer(current.protectedIndex(), counts);
        } catch (SubmitException.Unavailable e) {
            return new AckAnswer(-1, false);
        }
    }

    @Override
    public NodeDescription describe(Optional<Epoch> callerEpoch) throws IOException {
        NodeSiteStatus node = status.get();
        Optional<UUID> lineage = node.lineage().filter(host::isOpen);
        ClusterState state = ClusterState.empty();
        long applied = -1;
        long last = -1;
        if (lineage.isPresent()) {
            state = host.state(lineage.get());
            applied = host.appliedIndex(lineage.get());
            last = host.lastIndex(lineage.get());
        }
        return new NodeDescription(
                nodeId,
                incarnation,
                node.site(),
                node.state(),
                state.isSeeded() ? Optional.of(state.epoch()) : Optional.empty(),
                Optional.of(epochGuard.max()),
                true,
                lineage,
                applied,
                lineage.map(host::lastTerm).orElse(0L),
                last,
                node.lastContactMicros(),
                lineage.map(host::isLeader).orElse(false),
                state.replicationStatus().mode().name(),
                state.replicationStatus().sinceMicros(),
                node.version(),
                node.shipping(),
                node.machine(),
                node.mbrRevision());
    }

    @Override
    public Epoch promise(Epoch epoch, String reason) throws IOException, StaleEpochException {
        raisePromise(epoch);
        return epochGuard.max();
    }

    /** Persists the promise, then stops acknowledgements of lower epochs. Both must precede the reply. */
    private void raisePromise(Epoch epoch) throws IOException, StaleEpochException {
        epochGuard.promise(epoch);
        ackSender.closeGateBelow(epoch);
    }

    @Override
    public LogTail readTail(UUID lineage, Epoch epoch) throws IOException, StaleEpochException {
        raisePromise(epoch);
        return host.readTail(lineage);
    }

    @Override
    public LogTail readNewestTail(Epoch epoch) throws IOException, StaleEpochException {
        raisePromise(epoch);
        List<LogTail> open = new ArrayList<>();
        for (UUID lineage : host.openLineages()) {
            open.add(host.readTail(lineage));
        }
        return LogTail.newest(open)
                .orElseThrow(() -> new SubmitException.Unavailable(
                        "Node " + nodeId + " has no complete copy of the cluster state.", null));
    }

    @Override
    public long openLineage(RaftGroupSpec spec, Epoch epoch, boolean join) throws IOException, StaleEpochException {
        raisePromise(epoch);
        if (join) {
            host.joinLineage(spec);
        } else {
            host.createLineage(spec);
        }
        return host.appliedIndex(spec.lineage());
    }

    @Override
    public void receiveReportPart(Epoch epoch, CommandEntry part) throws IOException {
        boolean report = switch (part.command()) {
            case StateCommand.ReportBegin _, StateCommand.ReportChunk _, StateCommand.ReportEnd _ -> true;
            default -> false;
        };
        if (!report) {
            throw new IllegalArgumentException("A returned site hands over reports, not %s."
                    .formatted(part.command().getClass().getSimpleName()));
        }
        CommittedWrite written = RaftHost.await(host.submit(requireLineage(), epoch, part.command(), part.operation()));
        if (written.reply() instanceof CommandReply.Refused refused) {
            throw new IllegalArgumentException(refused.message() + " " + refused.next());
        }
    }

    @Override
    public boolean askWitness(String candidate, Set<String> lost, long term, long question) throws IOException {
        throw new IllegalArgumentException("Node " + nodeId + " is not a witness.");
    }

    private UUID requireLineage() throws SubmitException.Unavailable {
        return status.get()
                .lineage()
                .orElseThrow(() -> new SubmitException.Unavailable("Node " + nodeId + " has no open lineage.", null));
    }

    @Override
    public JobMergeResult mergeJobs(Epoch epoch, UUID fromLineage, List<JobRecord> jobs) throws IOException {
        UUID lineage = requireLineage();
        List<UUID> merged = new ArrayList<>();
        List<UUID> known = new ArrayList<>();
        for (JobRecord job : jobs) {
            UUID operation = UUID.nameUUIDFromBytes(
                    ("recover/" + epoch + "/" + fromLineage + "/" + job.id()).getBytes(StandardCharsets.UTF_8));
            CommittedWrite written = RaftHost.await(
                    host.submit(lineage, epoch, new StateCommand.PieceRecovered(job, fromLineage), operation));
            switch (written.reply()) {
                case CommandReply.Done done -> (done.version() == 1 ? merged : known).add(job.id());
                case CommandReply.Refused refused ->
                    throw new IllegalArgumentException(refused.message() + " " + refused.next());
            }
        }
        return new JobMergeResult(merged, known);
    }
}
