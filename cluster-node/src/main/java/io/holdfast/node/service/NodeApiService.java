package io.holdfast.node.service;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.FailoverProfile;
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
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.merge.ReconcileReport;
import io.holdfast.node.merge.ReturnedChange;
import io.holdfast.node.rehearsal.RehearsalRunner;
import io.holdfast.node.retention.GcCoordinator;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SurvivorMonitor;
import io.holdfast.node.site.TopologyManager;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.StorageFailoverManager;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.StateCommand;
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
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the node's public API. Reads use the locally applied state, except for data that only the leader has (running jobs).
 * Writes are served by the active site's leader; other nodes forward them at most once. A failover is served by the node that
 * receives it.
 *
 * <p>Longer than 700 lines because it is a flat list of the API's calls, each of which only says where it is served.
 */
public final class NodeApiService implements CoreApi {
    private static final Logger LOG = LoggerFactory.getLogger(NodeApiService.class);
    private static final Set<String> SANDBOX_ROLES =
            Set.of(NodeConfig.STORAGE, NodeConfig.CATALOG_SERVER);

    private final String nodeId;
    private final RaftClusterStateStore stateStore;
    private final SiteStateMachineDriver siteDriver;
    private final SurvivorMonitor survivors;
    private final JobProgressTracker progressTracker;
    private final StatusService status;
    private final NodeMetrics metrics;
    private final RehearsalRunner rehearsals;
    private final StorageFailoverManager storages;
    private final StoreVerifyService verifications;
    private final GcCoordinator gc;
    private final TopologyManager topology;
    private final AlertService alerts;
    private final CertificateManager certificates;
    private final ResourceService resources;
    private final PieceService pieces;
    private final JobService jobService;
    private final ConfirmationService confirmations;
    private final Function<Endpoint, NodeApi> restClients;
    private final LeaderRouter router;
    private final List<Object> subApis;
    private final ForwardedSwitchovers forwardedSwitchovers = new ForwardedSwitchovers();

    public NodeApiService(
            String nodeId,
            RaftClusterStateStore stateStore,
            SiteStateMachineDriver siteDriver,
            SurvivorMonitor survivors,
            JobRunner jobs,
            JobProgressTracker progressTracker,
            DrProtectionRecorder protectionRecorder,
            NodeRpcClients rpcClients,
            StatusService status,
            WriteAckWaiter acks,
            NodeMetrics metrics,
            RehearsalRunner rehearsals,
            GcCoordinator gc,
            TopologyManager topology,
            AlertService alerts,
            CertificateManager certificates,
            Function<Endpoint, NodeApi> restClients,
            InstantSource clock,
            RandomGenerator random,
            UnaryOperator<ClientView> withLiveStatus) {
        this.nodeId = nodeId;
        this.stateStore = stateStore;
        this.siteDriver = siteDriver;
        this.survivors = survivors;
        this.progressTracker = progressTracker;
        this.status = status;
        this.router = new LeaderRouter(nodeId, stateStore, siteDriver, acks, restClients);
        this.metrics = metrics;
        this.rehearsals = rehearsals;
        this.storages = new StorageFailoverManager(stateStore, rpcClients);
        this.verifications = new StoreVerifyService(stateStore, rpcClients);
        this.gc = gc;
        this.topology = topology;
        this.alerts = alerts;
        this.certificates = certificates;
        this.pieces = new PieceService(router::queries, rpcClients, protectionRecorder, status);
        this.resources =
                new ResourceService(
                        stateStore,
                        gc,
                        pieces::isNeededByBackups,
                        certificates::isSigned,
                        clock,
                        withLiveStatus);
        this.jobService =
                new JobService(
                        router::queries,
                        stateStore,
                        jobs,
                        progressTracker,
                        protectionRecorder,
                        acks,
                        pieces,
                        clock,
                        random);
        this.confirmations = new ConfirmationService(stateStore, clock);
        this.restClients = restClients;
        this.subApis =
                List.of(
                        new BrowseService(router::queries, router, rpcClients, pieces),
                        new ImportService(
                                router::queries, router, jobService, jobs, certificates, clock));
    }

    /** Further parts of the API that build on this one's services. */
    public List<Object> subApis() {
        return subApis;
    }

    /** The request router, for the other parts of the API. */
    public LeaderRouter router() {
        return router;
    }

    // ---------------------------------------------------------------- status

    @Override
    public StatusView status() {
        router.wake();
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
        return alerts.sendTestAlert(trial, this::api);
    }

    // ---------------------------------------------------------------- resources

    @Override
    public List<ResourceView> resources(@Nullable String type) {
        return router.read(leader -> leader.resources(type), () -> resources.resources(type));
    }

    @Override
    public List<ClientView> clients() {
        return router.read(NodeApi::clients, resources::clients);
    }

    @Override
    public Saved<ResourceView> putResource(ResourceView view) {
        if (view.type().equals(Resource.Type.INVITATION.word())) {
            return router.saveBypassingPolicy(l -> l.putResource(view), () -> resources.put(view));
        }
        return router.save(
                "the write of " + view.type() + " " + view.name(),
                leader -> leader.putResource(view),
                () -> resources.put(view));
    }

    @Override
    public Saved<UUID> deleteResource(UUID id) {
        return router.save(
                "the deletion of resource " + id,
                leader -> leader.deleteResource(id),
                () -> resources.delete(id));
    }

    @Override
    public ForecastView forecast(Requests.Changes changes) {
        return router.write(leader -> leader.forecast(changes), () -> resources.forecast(changes));
    }

    @Override
    public Saved<List<ResourceView>> change(Requests.Changes changes) {
        return router.save(
                "the changes of the cluster state",
                leader -> leader.change(changes),
                () -> resources.change(changes));
    }

    // ---------------------------------------------------------------- jobs

    @Override
    public JobView startBackup(Requests.Backup request) {
        return router.write(
                leader -> leader.startBackup(request),
                () -> jobService.startBackup(request, false));
    }

    /** Starts a scheduled backup, and records a FAILED job if the ack policy refuses it. */
    public JobView startScheduled(Requests.Backup request) {
        return router.write(
                leader -> leader.startBackup(request), () -> jobService.startBackup(request, true));
    }

    /** Under ack policy {@code protection}, refuses a backup that cannot currently reach the level that its policy requires. */
    public void requireProtectionPossible(StateQueries queries, Client client) {
        jobService.requireProtectionPossible(queries, client);
    }

    @Override
    public JobView startRestore(Requests.Restore request) {
        return router.write(
                leader -> leader.startRestore(request), () -> jobService.startRestore(request));
    }

    @Override
    public List<JobView> jobs(Requests.JobFilter filter) {
        return router.read(leader -> leader.jobs(filter), () -> jobService.jobs(filter));
    }

    @Override
    public JobView job(UUID id) {
        return withRemoteLogs(router.read(leader -> leader.job(id), () -> jobService.job(id)));
    }

    /** Adds other nodes' log lines for a job that this process did not follow to its end. */
    private JobView withRemoteLogs(JobView view) {
        boolean askedByNode = Caller.current().filter(Caller::isNode).isPresent();
        if (view.state() == JobView.State.OPEN
                || progressTracker.hasOutcome(view.id())
                || askedByNode) {
            return view;
        }
        List<JobView.LogLine> lines = view.log();
        for (NodeAddress node : status.reachableNodes()) {
            try {
                lines =
                        JobProgressTracker.mergeLogs(
                                lines,
                                ScopedValue.where(Caller.CURRENT, new Caller("node", nodeId, null))
                                        .call(() ->
                                                restClients
                                                        .apply(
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
        return router.write(leader -> leader.cancelJob(id), () -> jobService.cancel(id));
    }

    // ---------------------------------------------------------------- pieces

    @Override
    public List<PieceView> pieces(Requests.PieceFilter filter) {
        return router.read(leader -> leader.pieces(filter), () -> pieces.pieces(filter));
    }

    @Override
    public PieceView piece(UUID id) {
        return router.read(leader -> leader.piece(id), () -> pieces.piece(id));
    }

    @Override
    public FrameList frames(FrameRequest request) {
        return pieces.frames(request);
    }

    @Override
    public SealedPiece sealedPiece(UUID id) {
        return router.read(leader -> leader.sealedPiece(id), () -> pieces.sealedPiece(id));
    }

    @Override
    public List<EntryView> ls(Requests.Listing request) {
        return router.read(leader -> leader.ls(request), () -> pieces.ls(request));
    }

    // ---------------------------------------------------------------- sites

    @Override
    public PreflightView failoverPreflight() {
        router.wake();
        return survivors.preflight(siteDriver::preflight).alsoSeen(status.unreachableServices());
    }

    @Override
    public FailoverView failover(Requests.Failover request) {
        return survivors.withSurvivors(siteDriver.failover(request));
    }

    @Override
    public Saved<String> changeSite(SiteChange request) {
        return router.saveBypassingPolicy(
                leader -> leader.changeSite(request), () -> topology.change(request));
    }

    @Override
    public LossLedgerView lossLedger() {
        return ApiViewFactory.lossLedger(router.queries().state(), siteDriver.lastContactMicros());
    }

    @Override
    public Saved<StatusView> autoFailover(Requests.AutoFailover request) {
        return router.write(
                leader -> leader.autoFailover(request),
                () -> {
                    if (status.status().autoFailover() == null) {
                        throw new ApiException(
                                ApiException.Kind.REFUSED,
                                "This cluster has no witness: DR takes over only on command",
                                "See: holdfast failover --help");
                    }
                    return applySetting(
                            new StateCommand.SetAutoFailover(
                                    request.on(),
                                    parseRequirement(request.requires()),
                                    request.operator(),
                                    request.reason()));
                });
    }

    private static Optional<FailoverProfile.Requires> parseRequirement(@Nullable String word) {
        try {
            return Optional.ofNullable(word).map(FailoverProfile.Requires::ofWord);
        } catch (FormatException e) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    String.valueOf(e.getMessage()),
                    "See: holdfast auto-failover --help");
        }
    }

    /** Writes a command, bypassing the ack policy, and returns the status once it is acknowledged. */
    private Saved<StatusView> applySetting(StateCommand command) {
        return router.awaitAck(false, stateStore.trackWritesOf(() -> stateStore.submit(command)))
                .with(status.status());
    }

    @Override
    public Saved<StatusView> ackPolicy(Requests.ChooseAckPolicy request) {
        AckPolicy policy;
        try {
            policy = AckPolicy.ofWord(request.policy());
        } catch (FormatException e) {
            throw new ApiException(ApiException.Kind.USAGE, String.valueOf(e.getMessage()), "");
        }
        return router.write(
                leader -> leader.ackPolicy(request),
                () ->
                        applySetting(
                                new StateCommand.SetAckPolicy(
                                        policy, request.operator(), request.reason())));
    }

    @Override
    public SwitchoverView switchover(Requests.Switchover request) {
        return router.write(
                leader ->
                        forwardedSwitchovers.forward(
                                request.operation(), leader, () -> leader.switchover(request)),
                () -> {
                    requireNotReplayed(request);
                    return survivors.withSurvivors(siteDriver.switchover(request));
                });
    }

    /**
     * Rejects a replayed request, such as one that a node resends after failback. The operation is recorded in the cluster
     * state, because no leader outlasts a switchover.
     */
    private void requireNotReplayed(Requests.Switchover request) {
        UUID operation = request.operation();
        if (operation == null || siteDriver.switchProgress(operation).isPresent()) {
            return;
        }
        if (!stateStore.recordIfFirst(
                new StateCommand.AuditNote(
                        request.operator(), "asked for a switchover", operation.toString()),
                operation)) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Refused switchover " + operation + ": it was asked for before",
                    "See: holdfast status; for another one, run the command again");
        }
    }

    @Override
    public MoveView move(UUID operation) {
        return (LeaderRouter.isForwarded()
                        ? Optional.<MoveView>empty()
                        : forwardedSwitchovers.progress(operation))
                .or(() -> siteDriver.switchProgress(operation))
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "Node "
                                        + nodeId
                                        + " was not asked for a failover or switchover "
                                        + operation,
                                "See: holdfast status"));
    }

    @Override
    public ReconcileView reconcileReport() {
        return router.read(NodeApi::reconcileReport, status::reconcile);
    }

    /** Runs the rehearsal here if this node can host the sandbox, otherwise on a node of the passive site. */
    @Override
    public RehearsalView rehearse(Requests.Rehearsal request) {
        boolean forwarded = Caller.current().map(Caller::forwardedBy).isPresent();
        if (rehearsals.canRehearse() || forwarded) {
            return rehearsals.run(
                    jobService.operationId(request.operation()),
                    request,
                    report -> putResource(report).result());
        }
        Mbr mbr = router.queries().mbr();
        Site passive = siteDriver.epoch().site().peer();
        NodeAddress node =
                status.reachableNodes().stream()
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
                                        siteDriver.epoch().toString(),
                                        siteDriver.role(),
                                        null));
        return restClients.apply(Endpoint.of(node.host(), node.restPort())).rehearse(request);
    }

    @Override
    public Saved<ReconcileView.Setting> reconcileApply(Requests.Reapply request) {
        return router.save(
                "the change of item " + request.item(),
                leader -> leader.reconcileApply(request),
                () -> {
                    Optional<StateCommand> write =
                            ReturnedChange.of(stateStore.state(), request.item())
                                    .toCommand(request.oursVersion());
                    if (write.isPresent()) {
                        resources.requireAllowed(write.get());
                        stateStore.submit(write.get());
                        stateStore.submit(
                                new StateCommand.AuditNote(
                                        operator(request.operator()),
                                        "made a change of the returned site here too",
                                        request.item().toString()));
                    }
                    return ReconcileReport.setting(
                            ReturnedChange.of(stateStore.state(), request.item()));
                });
    }

    private static String operator(@Nullable String named) {
        return named == null ? "operator" : named;
    }

    @Override
    public Saved<ReconcileView> reconcileSign(Requests.Sign request) {
        return router.saveBypassingPolicy(
                leader -> leader.reconcileSign(request),
                () -> {
                    if (!Boolean.TRUE.equals(request.dropRevocations())) {
                        status.reconcile().requireRevocationsApplied();
                    }
                    stateStore.state().reports().stream()
                            .filter(DivergenceReport::isOpen)
                            .forEach(r ->
                                    stateStore.submit(
                                            new StateCommand.ReportSigned(
                                                    r.lineage(),
                                                    operator(request.operator()),
                                                    Optional.ofNullable(request.reason())
                                                            .orElse(""))));
                    return status.reconcile();
                });
    }

    @Override
    public List<StorageView> storages() {
        return router.write(NodeApi::storages, storages::list);
    }

    @Override
    public Saved<StorageView> storageFailover(Requests.StorageMove request) {
        return router.saveBypassingPolicy(
                leader -> leader.storageFailover(request), () -> storages.failover(request));
    }

    @Override
    public Saved<StorageView> storageFailback(Requests.StorageMove request) {
        return router.saveBypassingPolicy(
                leader -> leader.storageFailback(request), () -> storages.failback(request));
    }

    @Override
    public VerificationView verify(Requests.Verify request) {
        UUID piece = request.piece();
        return router.write(
                leader -> leader.verify(request),
                () ->
                        piece == null
                                ? verifications.verify(request)
                                : verifications.verify(
                                        request, pieces.catalogRow(router.queries(), piece)));
    }

    // ---------------------------------------------------------------- retention and GC

    @Override
    public RetentionView retention() {
        return router.write(NodeApi::retention, gc::retentionView);
    }

    @Override
    public Saved<List<ExpiryView>> expire(Requests.Expire request) {
        return router.save(
                "the expiry",
                leader -> leader.expire(request),
                () -> gc.retentionService().expire(request));
    }

    @Override
    public List<EndingView> endings() {
        return router.read(NodeApi::endings, () -> gc.retentionService().pendingExpiries());
    }

    @Override
    public Saved<List<EndingView>> takeBack(Requests.TakeBack request) {
        return router.save(
                "the undelete",
                leader -> leader.takeBack(request),
                () -> gc.retentionService().undelete(request));
    }

    @Override
    public List<HoldView> holds() {
        return router.read(NodeApi::holds, () -> gc.retentionService().holds());
    }

    @Override
    public Saved<HoldView> hold(Requests.Hold request) {
        UUID id = jobService.operationId(request.operation());
        return router.save(
                "the hold",
                leader -> leader.hold(request),
                () -> gc.retentionService().addHold(request, id));
    }

    @Override
    public Saved<HoldView> release(Requests.Release request) {
        return router.save(
                "the release",
                leader -> leader.release(request),
                () -> gc.retentionService().releaseHold(request));
    }

    @Override
    public Saved<Marking> mark(Marking request) {
        return router.save(
                "the mark",
                leader -> leader.mark(request),
                () -> new BackupMarkService(stateStore, pieces).mark(request));
    }

    @Override
    public Saved<Confirmation> confirm(Confirmation request) {
        return router.save(
                "the confirmation",
                leader -> leader.confirm(request),
                () -> confirmations.confirm(request));
    }

    @Override
    public GcView gc() {
        return router.write(NodeApi::gc, gc::view);
    }

    @Override
    public GcView collect() {
        return router.write(NodeApi::collect, gc::collectNow);
    }

    @Override
    public GcView confirmClock() {
        return router.write(NodeApi::confirmClock, gc::confirmClock);
    }

    @Override
    public GcPlanView gcPlan() {
        return router.write(NodeApi::gcPlan, gc::plan);
    }

    @Override
    public Saved<GcView> abandonSite(Requests.Abandon request) {
        return router.saveBypassingPolicy(
                leader -> leader.abandonSite(request), () -> gc.abandonSite(request));
    }

    // ---------------------------------------------------------------- certificates

    @Override
    public List<CertificateView> certificates() {
        List<CertificateView> all = new ArrayList<>(certificates.knownCertificates());
        if (LeaderRouter.isForwarded()) {
            return all;
        }
        List<NodeAddress> reachable = status.reachableNodes();
        for (NodeAddress node : router.queries().mbr().others(nodeId)) {
            try {
                if (!reachable.contains(node)) {
                    all.add(CertificateManager.unreachableView(node));
                    continue;
                }
                api(node).certificates().stream()
                        .filter(c -> c.holder().equals(node.id()))
                        .filter(c ->
                                c.chain() != null
                                        || c.identity().startsWith(PeerIdentity.AGENT + "/"))
                        .forEach(all::add);
            } catch (ApiException e) {
                all.add(CertificateManager.unreachableView(node));
            }
        }
        return all;
    }

    private NodeApi api(NodeAddress node) {
        return restClients.apply(Endpoint.of(node.host(), node.restPort()));
    }

    @Override
    public String certifyAgent(AgentToCertify agent) {
        return router.write(
                leader -> leader.certifyAgent(agent), () -> certificates.certify(agent));
    }

    @Override
    public List<String> renewCertificates(Renewals renewals) {
        List<String> renewed = new ArrayList<>(certificates.renew(renewals));
        if (!LeaderRouter.isForwarded()) {
            for (NodeAddress node : router.queries().mbr().others(nodeId)) {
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
        return router.saveBypassingPolicy(
                leader -> leader.revoke(request),
                () -> certificates.revoke(request, jobService.newId()));
    }

    @Override
    public IdentifierView resolve(String identifier) {
        try {
            return router.queries().view(identifier);
        } catch (FormatException e) {
            throw new ApiException(ApiException.Kind.USAGE, String.valueOf(e.getMessage()), "");
        }
    }
}
