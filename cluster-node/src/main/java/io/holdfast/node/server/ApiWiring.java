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
        RaftClusterStateStore log = core.log;
        InstantSource clock = core.clock;
        SiteStateMachineDriver controller = core.authority.driver().get();
        NodeApiService api = services.api;
        List<Object> apis = new ArrayList<>(List.of(api));
        apis.add(
                new PieceListService(api.serving(), log, core.peers, jobs.marker, services.status));
        apis.add(
                new DrStatusService(
                        log,
                        core.watch,
                        controller,
                        services.survivors,
                        core.mbrFile::current,
                        clock));
        apis.add(services.finder);
        apis.addAll(api.parts());
        apis.add(new GroupRestoreService(api.serving(), log, core.peers, clock));
        AccountService people =
                new AccountService(api.serving(), log, core.tls, config.identity(), clock);
        apis.add(people);
        OwnerWiring owners =
                parts.own(
                        new OwnerWiring(config, core.tls, api, log, core.peers, controller, clock));
        apis.add(owners.api);
        apis.add(services.sync.api());
        apis.add(
                HistoryService.of(
                        core.site,
                        log::state,
                        core.peers,
                        services.status::stores,
                        jobs.marker,
                        services.agents::facts,
                        other -> core.watch.silentSince(other).isPresent(),
                        clock));
        apis.add(new JobSearch(log::state, api, jobs.journal, jobs.marker, clock));
        apis.add(jobs.methods);
        ApprovalClusterAccess registrar = ApprovalClusterAccess.of(log, api.serving());
        NodeApi whole = Apis.of(apis.toArray());
        wholeApi.bind(whole);
        ApprovalGate approvals =
                new ApprovalGate(
                        config.node(), whole, registrar, core.revocations, services.audit, clock);
        NodeApi gated =
                AuditInterceptor.around(
                        Authorizer.before(approvals.api(), log::state, clock),
                        services.audit,
                        log::state);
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
            jobs.roaming.start(core.backoff);
            SessionManager open = parts.own(new SessionManager(config, core.tls, people, clock));
            PortalSessionResolver portals =
                    new PortalSignInService(
                            open,
                            services.audit,
                            whole,
                            owners.feed,
                            WebConsoleLauncher.ownRest(config));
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
                                            jobs.roaming::isConnected,
                                            core.alarms,
                                            clock),
                                    services.audit,
                                    log::state)));
            parts.own(services.console)
                    .start(
                            core.mbrFile.current().name(),
                            core.tls,
                            gated,
                            new ConsoleAuthenticator(open, services.audit),
                            clock);
            core.events.to(services.console);
        }
    }
}
