package io.holdfast.node.service.sites;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.PlanPlace;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.continuous.ArrivedCheckpoints;
import io.holdfast.node.merge.ReconcileReport;
import io.holdfast.node.merge.ReturnedChange;
import io.holdfast.node.plans.PlanPlaces;
import io.holdfast.node.rehearsal.RehearsalRunner;
import io.holdfast.node.service.backups.JobService;
import io.holdfast.node.service.resources.ResourceService;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.service.status.StatusService;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SiteSwitchService;
import io.holdfast.node.site.SurvivorMonitor;
import io.holdfast.node.site.TopologyManager;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Serves failovers, switchovers, rehearsals and the reconciliation of a returned site. */
public record SiteService(
        String nodeId,
        LeaderRouter router,
        ResourceApi routedApi,
        RaftClusterStateStore stateStore,
        SiteStateMachineDriver siteDriver,
        SiteSwitchService switchService,
        SurvivorMonitor survivors,
        ArrivedCheckpoints arrivedCheckpoints,
        StatusService status,
        RehearsalRunner rehearsals,
        TopologyManager topology,
        ResourceService resources,
        JobService jobService,
        ForwardedSwitchovers forwardedSwitchovers)
        implements SiteApi {
    private static final Set<String> SANDBOX_ROLES = Set.of(NodeConfig.STORAGE_ROLE, NodeConfig.CATALOG_SERVER_ROLE);

    @Override
    public PreflightView failoverPreflight() {
        router.wake();
        PreflightView view = survivors.preflight(switchService::preflight);
        return view.with(status.unreachableServices(), arrivedCheckpoints.addTo(view.lossLedger()));
    }

    @Override
    public FailoverView failover(Requests.Failover request) {
        return survivors.withSurvivors(switchService.failover(request));
    }

    @Override
    public Saved<String> changeSite(SiteChange request) {
        return router.saveBypassingPolicy(() -> topology.change(request));
    }

    @Override
    public LossLedgerView lossLedger() {
        return ApiViewFactory.lossLedger(router.queries().state(), siteDriver.lastContactMicros());
    }

    @Override
    public List<PlanPlace> planPlaces() {
        return PlanPlaces.of(router.queries());
    }

    @Override
    public Saved<StatusView> autoFailover(Requests.AutoFailover request) {

        if (status.status().autoFailover() == null) {
            throw ApiException.refused(
                    "This cluster has no witness: DR takes over only on command", "See: holdfast failover --help");
        }
        return applySetting(new StateCommand.SetAutoFailover(
                request.on(), parseRequirement(request.requires()), request.operator(), request.reason()));
    }

    private static Optional<FailoverProfile.Requires> parseRequirement(@Nullable String word) {
        return ApiErrors.parse(
                () -> Optional.ofNullable(word).map(FailoverProfile.Requires::ofWord),
                "See: holdfast auto-failover --help");
    }

    /** Writes a command, bypassing the ack policy, and returns the status once it is acknowledged. */
    private Saved<StatusView> applySetting(StateCommand command) {
        return router.writeLocally(List.of(command)).with(status.status());
    }

    @Override
    public Saved<StatusView> ackPolicy(Requests.ChooseAckPolicy request) {
        AckPolicy policy = ApiErrors.parse(() -> AckPolicy.ofWord(request.policy()), "");
        return applySetting(new StateCommand.SetAckPolicy(policy, request.operator(), request.reason()));
    }

    @Override
    public SwitchoverView switchover(Requests.Switchover request) {
        return router.write(
                leader -> forwardedSwitchovers.forward(request.operation(), leader, () -> leader.switchover(request)),
                () -> {
                    requireNotReplayed(request);
                    return survivors.withSurvivors(switchService.switchover(request));
                });
    }

    /**
     * Rejects a replayed request, such as one that a node resends after failback. The operation is recorded in the cluster
     * state, because no leader outlasts a switchover.
     */
    private void requireNotReplayed(Requests.Switchover request) {
        UUID operation = request.operation();
        if (operation == null || switchService.switchProgress(operation).isPresent()) {
            return;
        }
        if (!stateStore.recordIfFirst(
                new StateCommand.AuditNote(request.operator(), "asked for a switchover", operation.toString()),
                operation)) {
            throw ApiException.refused(
                    "Refused switchover " + operation + ": it was asked for before",
                    "See: holdfast status; for another one, run the command again");
        }
    }

    @Override
    public MoveView move(UUID operation) {
        return (LeaderRouter.isForwarded() ? Optional.<MoveView>empty() : forwardedSwitchovers.progress(operation))
                .or(() -> switchService.switchProgress(operation))
                .orElseThrow(() -> ApiException.notFound(
                        "Node %s was not asked for a failover or switchover %s".formatted(nodeId, operation),
                        "See: holdfast status"));
    }

    @Override
    public ReconcileView reconcileReport() {
        return status.reconcile();
    }

    /** Runs the rehearsal here if this node can host the sandbox, otherwise on a node of the passive site. */
    @Override
    public RehearsalView rehearse(Requests.Rehearsal request) {
        if (rehearsals.canRehearse() || LeaderRouter.isForwarded()) {
            return rehearsals.run(
                    jobService.operationId(request.operation()),
                    request,
                    report -> routedApi.putResource(report).result());
        }
        Mbr mbr = router.queries().mbr();
        Site passive = siteDriver.epoch().site().peer();
        NodeAddress node = status.reachableNodes().stream()
                .filter(n -> mbr.siteOf(n.id()).equals(Optional.of(passive)))
                .filter(n -> n.roles().containsAll(SANDBOX_ROLES))
                .findFirst()
                .orElseThrow(() -> ApiErrors.refusedIn(
                        siteDriver.epoch(),
                        siteDriver.role().name(),
                        "Refused a rehearsal: no node of the passive site %s with the roles %s answers"
                                .formatted(passive.word(), SANDBOX_ROLES),
                        mbr.has(passive)
                                ? "Start it there; see: holdfast status"
                                : "First: holdfast site add dr --host HOST"));
        return router.apiOf(node).rehearse(request);
    }

    @Override
    public Saved<ReconcileView.Setting> reconcileApply(Requests.Reapply request) {
        return router.save("the change of item " + request.item(), () -> reapply(request));
    }

    private ReconcileView.Setting reapply(Requests.Reapply request) {
        Optional<StateCommand> write =
                ReturnedChange.of(stateStore.state(), request.item()).toCommand(request.oursVersion());
        if (write.isPresent()) {
            resources.requireAllowed(write.get());
            stateStore.submit(write.get());
            stateStore.submit(new StateCommand.AuditNote(
                    operator(request.operator()),
                    "made a change of the returned site here too",
                    request.item().toString()));
        }
        return ReconcileReport.setting(ReturnedChange.of(stateStore.state(), request.item()));
    }

    private static String operator(@Nullable String named) {
        return named == null ? "operator" : named;
    }

    @Override
    public Saved<ReconcileView> reconcileSign(Requests.Sign request) {
        return router.saveBypassingPolicy(() -> sign(request));
    }

    private ReconcileView sign(Requests.Sign request) {
        if (!Boolean.TRUE.equals(request.dropRevocations())) {
            status.reconcile().requireRevocationsApplied();
        }
        String who = operator(request.operator());
        String reason = Objects.requireNonNullElse(request.reason(), "");
        for (DivergenceReport report : stateStore.state().divergenceReports()) {
            if (report.isOpen()) {
                stateStore.submit(new StateCommand.ReportSigned(report.lineage(), who, reason));
            }
        }
        return status.reconcile();
    }
}
