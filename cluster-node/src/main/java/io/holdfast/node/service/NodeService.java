package io.holdfast.node.service;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.Profile;
import io.holdfast.node.api.AlertApi.AlertTrial;
import io.holdfast.node.api.AlertApi.AlertTried;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.CoreApi;
import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.MetricsView;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.SealedPiece;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.api.VerificationView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.jobs.JobJournal;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.Protector;
import io.holdfast.node.rehearsal.Rehearsals;
import io.holdfast.node.retention.Garbage;
import io.holdfast.node.site.SiteController;
import io.holdfast.node.site.SiteRoster;
import io.holdfast.node.state.Acknowledgements;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.RecordView;
import io.holdfast.node.state.RecordView.Client;
import io.holdfast.node.stores.StorageMoves;
import io.holdfast.node.view.SiteReturn;
import io.holdfast.node.view.Views;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.DivergentResource;
import io.holdfast.replication.state.ReturnReport;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.PeerIdentity;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node as it is seen from outside. Reads answer from this node's applied state, but for what only
 * the leader knows (running jobs). Writes are served by the leader of the active site, and sent on to
 * it once by any other node that knows it; failover is served where it is asked.
 *
 * <p>Longer than 700 lines because it is a flat list of the API's calls, each of which only says where it is served.
 */
public final class NodeService implements CoreApi {
    private static final Logger LOG = LoggerFactory.getLogger(NodeService.class);
    private static final Set<String> SANDBOX_ROLES =
            Set.of(NodeConfig.STORAGE, NodeConfig.CATALOG_SERVER);

    private final String self;
    private final ClusterLog log;
    private final SiteController site;
    private final JobJournal journal;
    private final Status status;
    private final Metrics metrics;
    private final Rehearsals rehearsals;
    private final StorageMoves storages;
    private final Verifications verifications;
    private final Garbage garbage;
    private final SiteRoster roster;
    private final AlertService alerts;
    private final Certificates certificates;
    private final ResourceService resources;
    private final PieceService pieces;
    private final JobService work;
    private final Function<Endpoint, NodeApi> nodes;
    private final Serving serving;
    private final MovesSentOn movesSentOn = new MovesSentOn();

    public NodeService(
            String self,
            ClusterLog log,
            SiteController site,
            JobRunner jobs,
            JobJournal journal,
            Protector protector,
            Peers peers,
            Status status,
            Acknowledgements acks,
            Metrics metrics,
            Rehearsals rehearsals,
            Garbage garbage,
            SiteRoster roster,
            AlertService alerts,
            Certificates certificates,
            Function<Endpoint, NodeApi> nodes,
            InstantSource clock,
            RandomGenerator random) {
        this.self = self;
        this.log = log;
        this.site = site;
        this.journal = journal;
        this.status = status;
        this.serving = new Serving(self, log, site, acks, nodes);
        this.metrics = metrics;
        this.rehearsals = rehearsals;
        this.storages = new StorageMoves(log, peers);
        this.verifications = new Verifications(log, peers);
        this.garbage = garbage;
        this.roster = roster;
        this.alerts = alerts;
        this.certificates = certificates;
        this.pieces = new PieceService(this::lookup, peers, protector, status);
        this.resources = new ResourceService(log, garbage, pieces::need, clock);
        this.work =
                new JobService(
                        this::lookup, log, jobs, journal, protector, acks, pieces, clock, random);
        this.nodes = nodes;
    }

    /** Who serves a request: for the other parts of the API. */
    public Serving serving() {
        return serving;
    }

    /** @throws ApiException UNAVAILABLE while this node has not received the cluster's record */
    private RecordView lookup() {
        if (!log.state().isSeeded()) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Node " + self + " has not received the cluster's record yet",
                    "Ask another node, or try again; see: holdfast status",
                    site.epoch().toString(),
                    site.role(),
                    null);
        }
        return RecordView.in(log.state());
    }

    // ---------------------------------------------------------------- status

    @Override
    public StatusView status() {
        serving.wake();
        return status.status();
    }

    @Override
    public HealthView health() {
        return status.health();
    }

    @Override
    public MetricsView metrics() {
        return metrics.view();
    }

    @Override
    public List<AlertTried> testAlert(AlertTrial trial) {
        return alerts.test(trial, this::api);
    }

    // ---------------------------------------------------------------- resources

    @Override
    public List<ResourceView> resources(@Nullable String type) {
        return serving.read(leader -> leader.resources(type), () -> resources.resources(type));
    }

    @Override
    public List<ClientView> clients() {
        return serving.read(NodeApi::clients, resources::clients);
    }

    @Override
    public Saved<ResourceView> putResource(ResourceView view) {
        if (view.type().equals(Resource.Type.INVITATION.word())) {
            return serving.saveAnyway(l -> l.putResource(view), () -> resources.put(view));
        }
        return serving.save(
                "the write of " + view.type() + " " + view.name(),
                leader -> leader.putResource(view),
                () -> resources.put(view));
    }

    @Override
    public Saved<UUID> deleteResource(UUID id) {
        return serving.save(
                "the deletion of resource " + id,
                leader -> leader.deleteResource(id),
                () -> resources.delete(id));
    }

    @Override
    public ForecastView forecast(Requests.Changes changes) {
        return serving.write(leader -> leader.forecast(changes), () -> resources.forecast(changes));
    }

    @Override
    public Saved<List<ResourceView>> change(Requests.Changes changes) {
        return serving.save(
                "the changes of the record",
                leader -> leader.change(changes),
                () -> resources.change(changes));
    }

    // ---------------------------------------------------------------- jobs

    @Override
    public JobView startBackup(Requests.Backup request) {
        return serving.write(
                leader -> leader.startBackup(request), () -> work.backup(request, false));
    }

    /** Starts a backup that is due, and leaves a FAILED job where the ack policy forbids it. */
    public JobView startScheduled(Requests.Backup request) {
        return serving.write(
                leader -> leader.startBackup(request), () -> work.backup(request, true));
    }

    /** Under ack policy protection no backup begins that cannot become green now. */
    public void requireGreenIsPossible(RecordView lookup, Client client) {
        work.requireGreenIsPossible(lookup, client);
    }

    @Override
    public JobView startRestore(Requests.Restore request) {
        return serving.write(leader -> leader.startRestore(request), () -> work.restore(request));
    }

    @Override
    public List<JobView> jobs(Requests.JobFilter filter) {
        return serving.read(leader -> leader.jobs(filter), () -> work.jobs(filter));
    }

    @Override
    public JobView job(UUID id) {
        return withLogsElsewhere(serving.read(leader -> leader.job(id), () -> work.job(id)));
    }

    /** Adds what other nodes heard of a job that this process did not follow to its end. */
    private JobView withLogsElsewhere(JobView view) {
        boolean askedByNode = Caller.current().filter(Caller::isNode).isPresent();
        if (view.state() == JobView.State.OPEN || journal.heardEnd(view.id()) || askedByNode) {
            return view;
        }
        List<JobView.LogLine> lines = view.log();
        for (NodeAddress node : status.reachable()) {
            try {
                lines =
                        JobJournal.join(
                                lines,
                                ScopedValue.where(Caller.CURRENT, new Caller("node", self, null))
                                        .call(() ->
                                                nodes.apply(
                                                                Endpoint.of(
                                                                        node.host(),
                                                                        node.restPort()))
                                                        .job(view.id())
                                                        .log()));
            } catch (ApiException e) {
                LOG.info(
                        "Lines of job {} at node {} are not shown: {}",
                        view.id(),
                        node.id(),
                        e.getMessage());
            }
        }
        return view.withLog(lines);
    }

    @Override
    public JobView cancelJob(UUID id) {
        return serving.write(leader -> leader.cancelJob(id), () -> work.cancel(id));
    }

    // ---------------------------------------------------------------- pieces

    @Override
    public List<PieceView> pieces(Requests.PieceFilter filter) {
        return serving.read(leader -> leader.pieces(filter), () -> pieces.pieces(filter));
    }

    @Override
    public PieceView piece(UUID id) {
        return serving.read(leader -> leader.piece(id), () -> pieces.piece(id));
    }

    @Override
    public SealedPiece sealedPiece(UUID id) {
        return serving.read(leader -> leader.sealedPiece(id), () -> pieces.sealedPiece(id));
    }

    @Override
    public List<EntryView> ls(Requests.Listing request) {
        return serving.read(leader -> leader.ls(request), () -> pieces.ls(request));
    }

    // ---------------------------------------------------------------- sites

    @Override
    public PreflightView failoverPreflight() {
        serving.wake();
        return site.preflight().alsoSeen(status.deadHere());
    }

    @Override
    public FailoverView failover(Requests.Failover request) {
        return site.failover(request);
    }

    @Override
    public Saved<String> changeSite(SiteChange request) {
        return serving.saveAnyway(
                leader -> leader.changeSite(request), () -> roster.change(request));
    }

    @Override
    public LossLedgerView lossLedger() {
        return Views.lossLedger(log.state(), site.lastContactMicros());
    }

    @Override
    public Saved<StatusView> autoFailover(Requests.AutoFailover request) {
        return serving.write(
                leader -> leader.autoFailover(request),
                () -> {
                    if (status.status().autoFailover() == null) {
                        throw new ApiException(
                                ApiException.Kind.REFUSED,
                                "This cluster has no witness: DR takes over by command only",
                                "See: holdfast failover --help");
                    }
                    return told(
                            new Command.SetAutoFailover(
                                    request.on(),
                                    requires(request.requires()),
                                    request.operator(),
                                    request.reason()));
                });
    }

    private static Optional<Profile.Requires> requires(@Nullable String word) {
        try {
            return Optional.ofNullable(word).map(Profile.Requires::ofWord);
        } catch (FormatException e) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    String.valueOf(e.getMessage()),
                    "See: holdfast auto-failover --help");
        }
    }

    /** Writes what no policy binds, and shows the cluster as it is once that is acknowledged. */
    private Saved<StatusView> told(Command command) {
        return serving.saved(false, log.noting(() -> log.submit(command))).with(status.status());
    }

    @Override
    public Saved<StatusView> ackPolicy(Requests.ChooseAckPolicy request) {
        AckPolicy policy;
        try {
            policy = AckPolicy.ofWord(request.policy());
        } catch (FormatException e) {
            throw new ApiException(ApiException.Kind.USAGE, String.valueOf(e.getMessage()), "");
        }
        return serving.write(
                leader -> leader.ackPolicy(request),
                () -> told(new Command.SetAckPolicy(policy, request.operator(), request.reason())));
    }

    @Override
    public SwitchoverView switchover(Requests.Switchover request) {
        return serving.write(
                leader ->
                        movesSentOn.sendOn(
                                request.operation(), leader, () -> leader.switchover(request)),
                () -> {
                    requireNew(request);
                    return site.switchover(request);
                });
    }

    /**
     * A switchover leaves no leader behind that remembers it: the record does, so that a node which kept
     * an operator's request cannot send it again when the cluster is home.
     */
    private void requireNew(Requests.Switchover request) {
        UUID operation = request.operation();
        if (operation == null || site.move(operation).isPresent()) {
            return;
        }
        if (!log.isFirst(
                new Command.AuditNote(
                        request.operator(), "asked for a switchover", operation.toString()),
                operation)) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Refused switchover " + operation + ": it was asked for before",
                    "See: holdfast status; for another one, give the command again");
        }
    }

    @Override
    public MoveView move(UUID operation) {
        return (Serving.isSentOn() ? Optional.<MoveView>empty() : movesSentOn.look(operation))
                .or(() -> site.move(operation))
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "Node "
                                        + self
                                        + " was not asked for a failover or switchover "
                                        + operation,
                                "See: holdfast status"));
    }

    @Override
    public ReconcileView reconcileReport() {
        return serving.read(NodeApi::reconcileReport, status::reconcile);
    }

    /** Here, where this node can hold the sandbox; else at the node of the passive site that can. */
    @Override
    public RehearsalView rehearse(Requests.Rehearsal request) {
        boolean sentOn = Caller.current().map(Caller::forwardedBy).isPresent();
        if (rehearsals.isPossible() || sentOn) {
            return rehearsals.run(
                    work.id(request.operation()), request, report -> putResource(report).result());
        }
        Mbr mbr = lookup().mbr();
        Site passive = site.epoch().site().peer();
        NodeAddress node =
                status.reachable().stream()
                        .filter(n -> mbr.siteOf(n.id()).equals(Optional.of(passive)))
                        .filter(n -> n.roles().containsAll(SANDBOX_ROLES))
                        .findFirst()
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.REFUSED,
                                        "Refused a rehearsal: no node of the passive site "
                                                + passive.word()
                                                + " with the roles "
                                                + SANDBOX_ROLES
                                                + " answers",
                                        mbr.has(passive)
                                                ? "Start it there; see: holdfast status"
                                                : "First: holdfast site add dr --host HOST",
                                        site.epoch().toString(),
                                        site.role(),
                                        null));
        return nodes.apply(Endpoint.of(node.host(), node.restPort())).rehearse(request);
    }

    @Override
    public Saved<ReconcileView.Setting> reconcileApply(Requests.Reapply request) {
        return serving.save(
                "the change of item " + request.item(),
                leader -> leader.reconcileApply(request),
                () -> {
                    DivergentResource item = SiteReturn.item(log.state(), request.item());
                    Optional<Command> write =
                            SiteReturn.write(log.state(), item, request.oursVersion());
                    if (write.isPresent()) {
                        log.submit(write.get());
                        log.submit(
                                new Command.AuditNote(
                                        operator(request.operator()),
                                        "made a change of the returned site here too",
                                        item.id().toString()));
                    }
                    return SiteReturn.setting(item, log.state());
                });
    }

    private static String operator(@Nullable String named) {
        return named == null ? "operator" : named;
    }

    @Override
    public Saved<ReconcileView> reconcileSign(Requests.Sign request) {
        return serving.saveAnyway(
                leader -> leader.reconcileSign(request),
                () -> {
                    if (!Boolean.TRUE.equals(request.dropRevocations())) {
                        status.reconcile().requireRevocationsApplied();
                    }
                    log.state().reports().stream()
                            .filter(ReturnReport::isOpen)
                            .forEach(r ->
                                    log.submit(
                                            new Command.ReportSigned(
                                                    r.lineage(),
                                                    operator(request.operator()),
                                                    Optional.ofNullable(request.reason())
                                                            .orElse(""))));
                    return status.reconcile();
                });
    }

    @Override
    public List<StorageView> storages() {
        return serving.write(NodeApi::storages, storages::list);
    }

    @Override
    public Saved<StorageView> storageFailover(Requests.StorageMove request) {
        return serving.saveAnyway(
                leader -> leader.storageFailover(request), () -> storages.failover(request));
    }

    @Override
    public Saved<StorageView> storageFailback(Requests.StorageMove request) {
        return serving.saveAnyway(
                leader -> leader.storageFailback(request), () -> storages.failback(request));
    }

    @Override
    public VerificationView verify(Requests.Verify request) {
        UUID piece = request.piece();
        return serving.write(
                leader -> leader.verify(request),
                () ->
                        piece == null
                                ? verifications.verify(request)
                                : verifications.verify(request, pieces.row(lookup(), piece)));
    }

    // ---------------------------------------------------------------- the end of data

    @Override
    public RetentionView retention() {
        return serving.write(NodeApi::retention, garbage::retention);
    }

    @Override
    public Saved<List<ExpiryView>> expire(Requests.Expire request) {
        return serving.save(
                "the expiry",
                leader -> leader.expire(request),
                () -> garbage.lifetimes().expire(request));
    }

    @Override
    public List<EndingView> endings() {
        return serving.read(NodeApi::endings, () -> garbage.lifetimes().endings());
    }

    @Override
    public Saved<List<EndingView>> takeBack(Requests.TakeBack request) {
        return serving.save(
                "the second thought",
                leader -> leader.takeBack(request),
                () -> garbage.lifetimes().takeBack(request));
    }

    @Override
    public List<HoldView> holds() {
        return serving.read(NodeApi::holds, () -> garbage.lifetimes().holds());
    }

    @Override
    public Saved<HoldView> hold(Requests.Hold request) {
        UUID id = work.id(request.operation());
        return serving.save(
                "the hold",
                leader -> leader.hold(request),
                () -> garbage.lifetimes().hold(request, id));
    }

    @Override
    public Saved<HoldView> release(Requests.Release request) {
        return serving.save(
                "the release",
                leader -> leader.release(request),
                () -> garbage.lifetimes().release(request));
    }

    @Override
    public GcView gc() {
        return serving.write(NodeApi::gc, garbage::view);
    }

    @Override
    public GcView collect() {
        return serving.write(NodeApi::collect, garbage::collect);
    }

    @Override
    public GcView confirmClock() {
        return serving.write(NodeApi::confirmClock, garbage::confirmClock);
    }

    @Override
    public GcPlanView gcPlan() {
        return serving.write(NodeApi::gcPlan, garbage::plan);
    }

    @Override
    public Saved<GcView> abandonSite(Requests.Abandon request) {
        return serving.saveAnyway(
                leader -> leader.abandonSite(request), () -> garbage.abandon(request));
    }

    // ---------------------------------------------------------------- certificates

    @Override
    public List<CertificateView> certificates() {
        List<CertificateView> all = new ArrayList<>(certificates.known());
        if (Serving.isSentOn()) {
            return all;
        }
        List<NodeAddress> reachable = status.reachable();
        for (NodeAddress node : lookup().mbr().others(self)) {
            try {
                if (!reachable.contains(node)) {
                    all.add(Certificates.unanswered(node));
                    continue;
                }
                api(node).certificates().stream()
                        .filter(c -> c.holder().equals(node.id()))
                        .filter(c ->
                                c.chain() != null
                                        || c.identity().startsWith(PeerIdentity.AGENT + "/"))
                        .forEach(all::add);
            } catch (ApiException e) {
                all.add(Certificates.unanswered(node));
            }
        }
        return all;
    }

    private NodeApi api(NodeAddress node) {
        return nodes.apply(Endpoint.of(node.host(), node.restPort()));
    }

    @Override
    public String certifyAgent(AgentToCertify agent) {
        return serving.write(
                leader -> leader.certifyAgent(agent), () -> certificates.certify(agent));
    }

    @Override
    public List<String> renewCertificates(Renewals renewals) {
        List<String> renewed = new ArrayList<>(certificates.renew(renewals));
        if (!Serving.isSentOn()) {
            for (NodeAddress node : lookup().mbr().others(self)) {
                try {
                    renewed.addAll(api(node).renewCertificates(renewals));
                } catch (ApiException e) {
                    if (e.kind() != ApiException.Kind.UNAVAILABLE) {
                        throw e;
                    }
                    LOG.info("Node {} is not renewed: {}", node.id(), e.getMessage());
                }
            }
        }
        return renewed;
    }

    @Override
    public Saved<ResourceView> revoke(Revoke request) {
        return serving.saveAnyway(
                leader -> leader.revoke(request), () -> certificates.revoke(request, work.newId()));
    }

    @Override
    public IdentifierView resolve(String identifier) {
        try {
            return lookup().view(identifier);
        } catch (FormatException e) {
            throw new ApiException(ApiException.Kind.USAGE, String.valueOf(e.getMessage()), "");
        }
    }
}
