package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteAck;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.site.JobMergeResult;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.NodeSiteStatus;
import io.holdfast.replication.site.RaftSiteRpcHandler;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Handles calls from other nodes: Raft calls through {@link RaftSiteRpcHandler}, promises through the site state machine, and a
 * returned site's jobs once their data and rows have arrived. A revoked client's jobs are accepted earlier, and stay unprotected
 * until then.
 */
public final class NodeSiteRpcHandler extends RaftSiteRpcHandler {
    /** Limits how many missing pieces are looked up and reported, because each costs a call. */
    private static final int MAX_REPORTED_MISSING = 20;

    private final EpochGuard epochGuard;
    private final SiteSwitchSteps switchSteps;
    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final ReportGate reportGate;
    private final Map<String, Long> lastAckNanosByNode = new ConcurrentHashMap<>();
    private final Supplier<SiteStateMachineDriver> driver;

    /** Does what must precede a returned member's report; the member tries again if it throws. */
    public interface ReportGate {
        /** @param end the entry that completes the report */
        void beforeAccepting(String member, CommandEntry end) throws IOException;
    }

    public NodeSiteRpcHandler(
            RaftHost raft,
            EpochGuard epochGuard,
            SiteAckSender sender,
            Supplier<NodeSiteStatus> status,
            SiteSwitchSteps switchSteps,
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            Supplier<SiteStateMachineDriver> driver,
            ReportGate reportGate) {
        super(raft, epochGuard, sender, status);
        this.epochGuard = epochGuard;
        this.switchSteps = switchSteps;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.reportGate = reportGate;
        this.driver = driver;
    }

    /** How many of these nodes have acknowledged something within a time. */
    public long countAckedWithin(List<String> nodes, Duration period) {
        long since = System.nanoTime() - period.toNanos();
        return nodes.stream()
                .filter(n -> {
                    Long at = lastAckNanosByNode.get(n);
                    return at != null && at - since > 0;
                })
                .count();
    }

    @Override
    public AckAnswer ack(SiteAck ack) {
        AckAnswer answer = super.ack(ack);
        if (answer.admitted()) {
            lastAckNanosByNode.put(ack.node(), System.nanoTime());
        }
        return answer;
    }

    /** {@inheritDoc} The reason must be the calling candidate's id, so that two candidates cannot get the same epoch. */
    @Override
    public Epoch promise(Epoch epoch, String reason) throws IOException, StaleEpochException {
        if (!PeerIdentity.current().id().equals(reason)) {
            throw new IllegalArgumentException(
                    "Node " + PeerIdentity.current().id() + " asks for a promise to " + reason);
        }
        epochGuard.requirePossible(epoch);
        Optional<Epoch> standing = driver.get().handlePromiseRequest(reason, epoch);
        if (standing.isPresent()) {
            throw new StaleEpochException(epoch, standing.get());
        }
        return epochGuard.max();
    }

    @Override
    public boolean askWitness(String candidate, Set<String> lost, long term, long question) throws IOException {
        return driver.get().handleWitnessQuery(candidate, lost, term, question);
    }

    @Override
    public LogTail readTail(UUID lineage, Epoch epoch) throws IOException, StaleEpochException {
        epochGuard.observe(epoch);
        return switchSteps.ownTail(lineage);
    }

    @Override
    public LogTail readNewestTail(Epoch epoch) throws IOException, StaleEpochException {
        epochGuard.observe(epoch);
        return switchSteps.tailToPromoteFrom();
    }

    @Override
    public long openLineage(RaftGroupSpec spec, Epoch epoch, boolean join) throws IOException, StaleEpochException {
        epochGuard.observe(epoch);
        if (join) {
            requireReconciled(epoch);
        }
        switchSteps.closeLineages(spec.lineage());
        switchSteps.prepareReopen(spec.lineage());
        long applied = super.openLineage(spec, epoch, join);
        stateStore.useLineage(spec.lineage());
        return applied;
    }

    /** A member that may have diverged can join only after its changes are archived and handed over. */
    private void requireReconciled(Epoch epoch) throws SubmitException.Unavailable {
        SiteStateMachineDriver bound = driver.get();
        boolean ready = bound.state().epoch().equals(epoch)
                && (bound.state().role() == SiteRole.STANDBY
                        || bound.state().role() == SiteRole.WITNESS
                        || bound.state().role() == SiteRole.AWAIT_CONFIRM
                        || bound.state().role() == SiteRole.ACTIVE);
        if (!ready) {
            throw new SubmitException.Unavailable(
                    "This node is not ready to join epoch " + epoch + ": it reconciles first.", null);
        }
    }

    @Override
    public NodeDescription describe(Optional<Epoch> callerEpoch) throws IOException {
        try {
            return super.describe(callerEpoch);
        } catch (IllegalStateException e) {
            throw new SubmitException.Unavailable("A lineage is just being opened here.", e);
        }
    }

    @Override
    public void receiveReportPart(Epoch epoch, CommandEntry part) throws IOException {
        if (part.command() instanceof StateCommand.ReportEnd) {
            reportGate.beforeAccepting(PeerIdentity.current().id(), part);
        }
        super.receiveReportPart(epoch, part);
    }

    @Override
    public JobMergeResult mergeJobs(Epoch epoch, UUID fromLineage, List<JobRecord> jobs) throws IOException {
        StateQueries queries = stateStore.queries();
        ReplicationWaitRules awaited = new ReplicationWaitRules(queries.state());
        List<CatalogRecord> lacking = new ArrayList<>();
        for (JobRecord job : jobs) {
            boolean known = queries.state()
                    .job(job.id())
                    .filter(j -> j.state().isComplete())
                    .isPresent();
            if (lacking.size() < MAX_REPORTED_MISSING
                    && !known
                    && awaited.isAwaited(job)
                    && !hasArrived(queries, job)) {
                lacking.add(job.row().orElseThrow());
            }
        }
        if (!lacking.isEmpty()) {
            throw new SubmitException.Unavailable(
                    "Backups have not arrived yet, among them %s. %s (once more, if it was backed up there after its revocation)"
                            .formatted(
                                    ReplicationWaitRules.describeClients(lacking), ReplicationWaitRules.REVOKE_ADVICE),
                    null);
        }
        return super.mergeJobs(epoch, fromLineage, jobs);
    }

    private boolean hasArrived(StateQueries queries, JobRecord job) throws RemoteException {
        CatalogRecord row = job.row().orElseThrow();
        Optional<Endpoint> storage =
                queries.currentAddress(Identifier.parse(row.location()).endpoint());
        return storage.isPresent()
                && rpcClients
                        .storage(storage.get())
                        .hasCommitted(job.id(), job.pieceHeader().orElseThrow())
                && rpcClients.catalogOf(queries, row).get(row.piece()).isPresent();
    }
}
