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
    private static final int MOST_TOLD = 20;

    private final EpochGuard guard;
    private final SiteSwitchSteps actions;
    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;
    private final ReportGate reportGate;
    private final Map<String, Long> acks = new ConcurrentHashMap<>();
    private final Supplier<SiteStateMachineDriver> controller;

    /** Does what must precede a returned member's report; the member tries again if it throws. */
    public interface ReportGate {
        /** @param end the entry that completes the report */
        void beforeAccepting(String member, CommandEntry end) throws IOException;
    }

    public NodeSiteRpcHandler(
            RaftHost raft,
            EpochGuard guard,
            SiteAckSender sender,
            Supplier<NodeSiteStatus> status,
            SiteSwitchSteps actions,
            RaftClusterStateStore log,
            NodeRpcClients peers,
            Supplier<SiteStateMachineDriver> controller,
            ReportGate reportGate) {
        super(raft, guard, sender, status);
        this.guard = guard;
        this.actions = actions;
        this.log = log;
        this.peers = peers;
        this.reportGate = reportGate;
        this.controller = controller;
    }

    /** How many of these nodes have acknowledged something within a time. */
    public long heardWithin(List<String> nodes, Duration time) {
        long since = System.nanoTime() - time.toNanos();
        return nodes.stream()
                .filter(n -> {
                    Long at = acks.get(n);
                    return at != null && at - since > 0;
                })
                .count();
    }

    @Override
    public AckAnswer ack(SiteAck ack) {
        AckAnswer answer = super.ack(ack);
        if (answer.admitted()) {
            acks.put(ack.node(), System.nanoTime());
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
        guard.requirePossible(epoch);
        Optional<Epoch> standing = controller.get().promiseAsked(reason, epoch);
        if (standing.isPresent()) {
            throw new StaleEpochException(epoch, standing.get());
        }
        return guard.max();
    }

    @Override
    public boolean askWitness(String candidate, Set<String> lost, long term, long question)
            throws IOException {
        return controller.get().witnessAsked(candidate, lost, term, question);
    }

    @Override
    public LogTail readTail(UUID lineage, Epoch epoch) throws IOException, StaleEpochException {
        guard.observe(epoch);
        return actions.ownTail(lineage);
    }

    @Override
    public LogTail readNewestTail(Epoch epoch) throws IOException, StaleEpochException {
        guard.observe(epoch);
        return actions.tailToPromoteFrom();
    }

    @Override
    public long openLineage(RaftGroupSpec spec, Epoch epoch, boolean join)
            throws IOException, StaleEpochException {
        guard.observe(epoch);
        if (join) {
            requireReconciled(epoch);
        }
        actions.closeLineages(spec.lineage());
        actions.reopens(spec.lineage());
        long applied = super.openLineage(spec, epoch, join);
        log.use(spec.lineage());
        return applied;
    }

    /** A member that may have diverged can join only after its changes are archived and handed over. */
    private void requireReconciled(Epoch epoch) throws SubmitException.Unavailable {
        SiteStateMachineDriver bound = controller.get();
        boolean ready =
                bound.state().epoch().equals(epoch)
                        && (bound.state().role() == SiteRole.STANDBY
                                || bound.state().role() == SiteRole.WITNESS
                                || bound.state().role() == SiteRole.AWAIT_CONFIRM
                                || bound.state().role() == SiteRole.ACTIVE);
        if (!ready) {
            throw new SubmitException.Unavailable(
                    "This node is not ready to join epoch " + epoch + ": it reconciles first.",
                    null);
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
    public void handOver(Epoch epoch, CommandEntry part) throws IOException {
        if (part.command() instanceof StateCommand.ReportEnd) {
            reportGate.beforeAccepting(PeerIdentity.current().id(), part);
        }
        super.handOver(epoch, part);
    }

    @Override
    public JobMergeResult recover(Epoch epoch, UUID fromLineage, List<JobRecord> jobs)
            throws IOException {
        StateQueries lookup = StateQueries.in(log.state());
        ReplicationWaitRules awaited = new ReplicationWaitRules(lookup.state());
        List<CatalogRecord> lacking = new ArrayList<>();
        for (JobRecord job : jobs) {
            boolean known =
                    lookup.state().job(job.id()).filter(j -> j.state().isComplete()).isPresent();
            if (lacking.size() < MOST_TOLD
                    && !known
                    && awaited.includes(job)
                    && !hasArrived(lookup, job)) {
                lacking.add(job.row().orElseThrow());
            }
        }
        if (!lacking.isEmpty()) {
            throw new SubmitException.Unavailable(
                    "Backups have not arrived yet, among them "
                            + ReplicationWaitRules.whose(lacking)
                            + ". "
                            + ReplicationWaitRules.ADVICE
                            + " (once more, if it was backed up there after its revocation)",
                    null);
        }
        return super.recover(epoch, fromLineage, jobs);
    }

    private boolean hasArrived(StateQueries lookup, JobRecord job) throws RemoteException {
        CatalogRecord row = job.row().orElseThrow();
        Optional<Endpoint> storage = lookup.now(Identifier.parse(row.location()).endpoint());
        return storage.isPresent()
                && peers.storage(storage.get()).keeps(job.id(), job.pieceHeader().orElseThrow())
                && peers.catalogOf(lookup, row).get(row.piece()).isPresent();
    }
}
