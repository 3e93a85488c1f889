package io.holdfast.node.server;

import io.holdfast.node.access.ApprovalClusterAccess;
import io.holdfast.node.access.ApprovalGate;
import io.holdfast.node.access.Authorizer;
import io.holdfast.node.access.CallPolicies;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.audit.AuditInterceptor;
import io.holdfast.node.audit.AuditedJoinHandler;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.console.accounts.ConsoleAuthenticator;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.rest.JoinServer;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.node.rest.RestServer;
import io.holdfast.node.service.AccountService;
import io.holdfast.node.service.backups.BackupMarkService;
import io.holdfast.node.service.backups.BrowseService;
import io.holdfast.node.service.backups.ConfirmationService;
import io.holdfast.node.service.backups.GroupRestoreService;
import io.holdfast.node.service.backups.GuestService;
import io.holdfast.node.service.backups.ImportService;
import io.holdfast.node.service.backups.JobSearch;
import io.holdfast.node.service.backups.JobService;
import io.holdfast.node.service.backups.LifetimeService;
import io.holdfast.node.service.backups.PieceService;
import io.holdfast.node.service.backups.RestorePointService;
import io.holdfast.node.service.backups.StorageAdminService;
import io.holdfast.node.service.backups.StoreVerifyService;
import io.holdfast.node.service.backups.UndoService;
import io.holdfast.node.service.enrolment.CertificateManager;
import io.holdfast.node.service.enrolment.CertificateService;
import io.holdfast.node.service.enrolment.JoinAdmissionService;
import io.holdfast.node.service.resources.ResourceService;
import io.holdfast.node.service.resources.VaultService;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.service.sites.DrStatusService;
import io.holdfast.node.service.sites.ForwardedSwitchovers;
import io.holdfast.node.service.sites.SiteService;
import io.holdfast.node.service.status.DiagnosticsService;
import io.holdfast.node.service.status.MonitoringService;
import io.holdfast.node.service.status.RecentLog;
import io.holdfast.node.service.status.StatusService;
import io.holdfast.node.signin.PortalSignInService;
import io.holdfast.node.signin.SessionManager;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.stores.StorageFailoverManager;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Assembles the node's whole API, and serves it behind approval, authorization and audit: REST, enrolment and the console. */
final class ApiWiring {
    private final NodeApi whole;
    private final AccountService accounts;
    private final OwnerWiring owners;

    ApiWiring(
            NodeParts parts,
            CoreWiring core,
            JobWiring jobs,
            SiteWiring site,
            ServiceWiring services,
            NodeParts.Late<NodeApi> wholeApi,
            RecentLog recentLog)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        SiteStateMachineDriver controller = core.authority.driver().get();
        LeaderRouter router = services.router;
        PieceService pieces = services.pieces;
        JobService jobService = services.jobService;
        StatusService status = services.status;
        CertificateManager certificates = services.certificates;
        // A service that calls another one goes through the routing, too.
        NodeApi api = Apis.answering(call -> call.on(wholeApi.get()));
        var resources = new ResourceService(
                stateStore,
                router,
                site.gc,
                pieces::isNeededByBackups,
                certificates::isSigned,
                clock,
                client -> jobs.continuous.withStatus(jobs.dialInListener.withConnectionStatus(client)));
        List<Object> apis = new ArrayList<>(List.of(resources, pieces, services.jobApi));

        apis.add(new SiteService(
                config.node(),
                router,
                api,
                stateStore,
                controller,
                site.switchService,
                services.survivors,
                jobs.continuous.arrived(),
                status,
                services.rehearsals,
                site.topology,
                resources,
                jobService,
                new ForwardedSwitchovers()));
        var marks = new BackupMarkService(stateStore, pieces);
        var confirmations = new ConfirmationService(stateStore, clock);
        apis.add(new LifetimeService(router, site.gc, jobService, marks, confirmations));
        apis.add(new GuestService(router, stateStore));
        var failovers = new StorageFailoverManager(stateStore, core.rpcClients);
        var verifications = new StoreVerifyService(stateStore, core.rpcClients);
        apis.add(new StorageAdminService(router, failovers, verifications, pieces));
        apis.add(new CertificateService(config.node(), router, certificates, status, jobService::newId));
        apis.add(new DrStatusService(
                router, stateStore, core.peerMonitor, controller, services.survivors, core.mbrFile::current, clock));
        apis.add(new VaultService(services.vaults, stateStore.versionGuard()));
        apis.add(services.fileSearch);
        apis.add(services.plans);
        apis.add(new RestorePointService(
                router::queries, pieces::listPieces, pieces::ls, jobs.continuous::status, clock));
        apis.add(new UndoService(jobService, pieces));
        apis.add(new BrowseService(router::queries, router, core.rpcClients, pieces));
        apis.add(new ImportService(router::queries, jobService, jobs.runner, certificates, clock));
        apis.add(new GroupRestoreService(router, stateStore, pieces, clock));
        accounts = new AccountService(router, stateStore, core.tls, config.identity(), clock);
        apis.add(accounts);
        owners = parts.own(
                new OwnerWiring(config, core.tls, router, api, stateStore, core.rpcClients, controller, clock));
        apis.add(owners.api);
        apis.add(services.auditSync.api());
        apis.add(HistoryService.of(
                core.site,
                stateStore::state,
                core.rpcClients,
                services.status::stores,
                jobs.protectionRecorder,
                services.agentMonitor::healthFacts,
                other -> core.peerMonitor.unreachableSinceMicros(other).isPresent(),
                clock));
        apis.add(new JobSearch(stateStore::state, api, jobs.progressTracker, jobs.protectionRecorder, clock));
        apis.add(jobs.methodPush);
        apis.add(new DiagnosticsService(config, recentLog, clock));
        apis.add(new MonitoringService(router, status, services.metrics, services.alerts));

        whole = CallPolicies.routed(Apis.of(apis.toArray()), router);
        wholeApi.bind(whole);
    }

    void serve(NodeParts parts, CoreWiring core, JobWiring jobs, ServiceWiring services) throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        var clusterAccess = ApprovalClusterAccess.of(stateStore, services.router);
        ApprovalGate approvals =
                new ApprovalGate(config.node(), whole, clusterAccess, core.revocations, services.audit, clock);
        NodeApi gated = AuditInterceptor.wrap(
                Authorizer.wrap(approvals.api(), stateStore::state, clock), services.audit, stateStore::state);
        if (core.site == Site.WITNESS || config.roles().equals(Set.of(NodeConfig.STORAGE_ROLE))) {
            parts.own(
                    RestServer.start(config, core.tls, gated, core.alarms, services.audit, PortalSessionResolver.NONE));
        } else {
            jobs.dialInListener.start(core.backoff);
            SessionManager sessions = parts.own(new SessionManager(config, core.tls, accounts, clock));
            PortalSessionResolver portals = new PortalSignInService(
                    sessions, services.audit, whole, owners.feed, WebConsoleLauncher.localRestEndpoint(config));
            parts.own(RestServer.start(config, core.tls, gated, core.alarms, services.audit, portals));
            parts.own(JoinServer.open(
                    config,
                    core.tls,
                    new AuditedJoinHandler(
                            JoinAdmissionService.of(
                                    config,
                                    core.tls,
                                    services.router,
                                    whole,
                                    jobs.dialInListener::isConnected,
                                    core.alarms,
                                    clock),
                            services.audit,
                            stateStore::state)));
            parts.own(services.console)
                    .start(
                            core.mbrFile.current().name(),
                            core.tls,
                            gated,
                            new ConsoleAuthenticator(sessions, services.audit),
                            clock);
            core.events.addListener(services.console);
        }
    }
}
