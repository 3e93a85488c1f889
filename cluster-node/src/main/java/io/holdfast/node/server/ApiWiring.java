package io.holdfast.node.server;

import io.holdfast.node.access.ApprovalClusterAccess;
import io.holdfast.node.access.ApprovalGate;
import io.holdfast.node.access.Authorizer;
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
import io.holdfast.node.service.DrStatusService;
import io.holdfast.node.service.GroupRestoreService;
import io.holdfast.node.service.JobSearch;
import io.holdfast.node.service.JoinAdmissionService;
import io.holdfast.node.service.NodeApiService;
import io.holdfast.node.service.PieceListService;
import io.holdfast.node.signin.PortalSignInService;
import io.holdfast.node.signin.SessionManager;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Assembles the node's whole API, and serves it behind approval, authorization and audit: REST, enrolment and the console. */
final class ApiWiring {
    private ApiWiring() {}

    static void start(
            NodeParts parts,
            CoreWiring core,
            JobWiring jobs,
            ServiceWiring services,
            NodeParts.Late<NodeApi> wholeApi)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        SiteStateMachineDriver controller = core.authority.driver().get();
        NodeApiService api = services.api;
        List<Object> apis = new ArrayList<>(List.of(api));
        apis.add(
                new PieceListService(
                        api.router(),
                        stateStore,
                        core.rpcClients,
                        jobs.protectionRecorder,
                        services.status));
        apis.add(
                new DrStatusService(
                        stateStore,
                        core.peerMonitor,
                        controller,
                        services.survivors,
                        core.mbrFile::current,
                        clock));
        apis.add(services.fileSearch);
        apis.addAll(api.subApis());
        apis.add(new GroupRestoreService(api.router(), stateStore, core.rpcClients, clock));
        AccountService accounts =
                new AccountService(api.router(), stateStore, core.tls, config.identity(), clock);
        apis.add(accounts);
        OwnerWiring owners =
                parts.own(
                        new OwnerWiring(
                                config,
                                core.tls,
                                api,
                                stateStore,
                                core.rpcClients,
                                controller,
                                clock));
        apis.add(owners.api);
        apis.add(services.auditSync.api());
        apis.add(
                HistoryService.of(
                        core.site,
                        stateStore::state,
                        core.rpcClients,
                        services.status::stores,
                        jobs.protectionRecorder,
                        services.agentMonitor::healthFacts,
                        other -> core.peerMonitor.unreachableSinceMicros(other).isPresent(),
                        clock));
        apis.add(
                new JobSearch(
                        stateStore::state,
                        api,
                        jobs.progressTracker,
                        jobs.protectionRecorder,
                        clock));
        apis.add(jobs.methodPush);
        ApprovalClusterAccess clusterAccess = ApprovalClusterAccess.of(stateStore, api.router());
        NodeApi whole = Apis.of(apis.toArray());
        wholeApi.bind(whole);
        ApprovalGate approvals =
                new ApprovalGate(
                        config.node(),
                        whole,
                        clusterAccess,
                        core.revocations,
                        services.audit,
                        clock);
        NodeApi gated =
                AuditInterceptor.wrap(
                        Authorizer.wrap(approvals.api(), stateStore::state, clock),
                        services.audit,
                        stateStore::state);
        if (core.site == Site.WITNESS || config.roles().equals(Set.of(NodeConfig.STORAGE))) {
            parts.own(
                    RestServer.start(
                            config,
                            core.tls,
                            gated,
                            core.alarms,
                            services.audit,
                            PortalSessionResolver.NONE));
        } else {
            jobs.dialInListener.start(core.backoff);
            SessionManager sessions =
                    parts.own(new SessionManager(config, core.tls, accounts, clock));
            PortalSessionResolver portals =
                    new PortalSignInService(
                            sessions,
                            services.audit,
                            whole,
                            owners.feed,
                            WebConsoleLauncher.localRestEndpoint(config));
            parts.own(
                    RestServer.start(
                            config, core.tls, gated, core.alarms, services.audit, portals));
            parts.own(
                    JoinServer.open(
                            config,
                            core.tls,
                            new AuditedJoinHandler(
                                    JoinAdmissionService.of(
                                            config,
                                            core.tls,
                                            api,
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
