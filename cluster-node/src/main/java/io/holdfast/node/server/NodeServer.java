package io.holdfast.node.server;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.access.ApprovalClusterAccess;
import io.holdfast.node.access.ApprovalGate;
import io.holdfast.node.access.Authorizer;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.audit.AuditInterceptor;
import io.holdfast.node.audit.AuditLogSync;
import io.holdfast.node.audit.AuditSpool;
import io.holdfast.node.audit.AuditedJoinHandler;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.console.accounts.ConsoleAuthenticator;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.history.HistoryWriter;
import io.holdfast.node.jobs.BackupResumer;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.GroupRestorer;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.JobScheduler;
import io.holdfast.node.rehearsal.RehearsalRunner;
import io.holdfast.node.rest.JoinServer;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.node.rest.RestServer;
import io.holdfast.node.retention.ClockJumpDetector;
import io.holdfast.node.retention.GcCoordinator;
import io.holdfast.node.service.AccountService;
import io.holdfast.node.service.AgentLivenessMonitor;
import io.holdfast.node.service.AlertService;
import io.holdfast.node.service.CertificateManager;
import io.holdfast.node.service.DialInListener;
import io.holdfast.node.service.DrStatusService;
import io.holdfast.node.service.FileSearchService;
import io.holdfast.node.service.GroupRestoreService;
import io.holdfast.node.service.HealthCollector;
import io.holdfast.node.service.JobSearch;
import io.holdfast.node.service.JoinAdmissionService;
import io.holdfast.node.service.NodeApiService;
import io.holdfast.node.service.NodeMetrics;
import io.holdfast.node.service.OwnerHealthCollector;
import io.holdfast.node.service.PieceListService;
import io.holdfast.node.service.SearchIndexScheduler;
import io.holdfast.node.service.StatusService;
import io.holdfast.node.service.WalShipping;
import io.holdfast.node.service.WriteAckLogAdapter;
import io.holdfast.node.signin.PortalSignInService;
import io.holdfast.node.signin.SessionManager;
import io.holdfast.node.site.AppliedStateListener;
import io.holdfast.node.site.NodeSiteRpcHandler;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.PostRecoveryFailover;
import io.holdfast.node.site.RaftGroupMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SiteSwitchService;
import io.holdfast.node.site.SiteSwitchSteps;
import io.holdfast.node.site.SurvivorMonitor;
import io.holdfast.node.site.TopologyManager;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.MasterBackupRecordFile;
import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.CatalogReplicator;
import io.holdfast.node.stores.DiskSpaceMonitor;
import io.holdfast.node.stores.PoolReconciler;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.node.view.HealthChecks.Fact;
import io.holdfast.node.view.MethodHealthChecks;
import io.holdfast.replication.raft.PromotionEligibilityTracker;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.site.SiteRpcService;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node: wires its components together and contains no logic of its own. Started by {@code holdfast server}. Closing it
 * stops the components in reverse order.
 */
public final class NodeServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeServer.class);

    private final List<AutoCloseable> started = new ArrayList<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final NodeConfig config;
    private int exitCode;
    private @Nullable RevocationList revocations;
    private Supplier<List<SecurityAlarmLog.Alarm>> raised = List::of;

    private NodeServer(NodeConfig config) {
        this.config = config;
    }

    /**
     * Starts a node.
     *
     * @param fatal called when this process must end, with why
     * @throws IOException with what happened, to which thing, and what to do next
     * @throws ConfigException when what the configuration names is not there
     */
    public static NodeServer start(NodeConfig config, Timing timing, Consumer<String> fatal)
            throws IOException, ConfigException {
        NodeServer server = new NodeServer(config);
        try {
            server.wire(timing, fatal);
            return server;
        } catch (IOException | ConfigException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    /** Blocks until {@link #close}. */
    int join() throws InterruptedException {
        ended.await();
        return exitCode;
    }

    /** What this node knows to be revoked; tests of one that has no leader call it current. */
    RevocationList revocations() {
        return Objects.requireNonNull(revocations);
    }

    private <T extends AutoCloseable> T own(T part) {
        started.add(part);
        return part;
    }

    private void wire(Timing timing, Consumer<String> fatal) throws IOException, ConfigException {
        InstantSource clock = timing.clock();
        Site site = config.site();
        NodeStartupFiles files = new NodeStartupFiles(config);
        SiteRoleFile role = files.role();
        NodeStoreBinding ownStore = new NodeStoreBinding(config);
        ownStore.requirePresent();
        EpochGuard guard = files.guard(role);
        TlsMaterial tls = TlsMaterial.load(config.identity(), clock);
        RevocationList revocations = RevocationList.open(config.data().resolve("revocations"), tls);
        this.revocations = revocations;
        revocations.current(false);
        tls.obey(revocations);
        UUID cluster = tls.identity().cluster();
        AtomicReference<RaftClusterStateStore> logRef = new AtomicReference<>();
        SecurityAlarmLog alarms =
                new SecurityAlarmLog(
                        clock,
                        subject -> {
                            RaftClusterStateStore known = logRef.get();
                            return known == null
                                    ? subject
                                    : StateQueries.in(known.state()).subject(subject);
                        });
        raised = alarms::alarms;
        MasterBackupRecordFile mbrFile =
                own(MasterBackupRecordFile.open(config.mbr(), config.identity(), cluster));
        NodeRpcClients peers =
                own(new NodeRpcClients(tls, guard::max, mbrFile::current, alarms, clock));
        ChannelCache siteChannels = own(new ChannelCache(tls, alarms));

        // Raft, and what listens to it.
        Path raftFolder = config.data().resolve("raft");
        UUID incarnation = RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID);
        PromotionEligibilityTracker admission = PromotionEligibilityTracker.of(raftFolder);
        AtomicReference<RaftHost> raftRef = new AtomicReference<>();
        PeerMonitor watch =
                new PeerMonitor(
                        config.node(),
                        site,
                        mbrFile::current,
                        guard::max,
                        siteChannels,
                        alarms,
                        clock);
        own(watch::close);
        SiteAckSender sender =
                own(
                        new SiteAckSender(
                                config.node(),
                                incarnation,
                                guard.max(),
                                lineage ->
                                        leaderElsewhere(raftRef.get(), mbrFile, lineage)
                                                .map(watch::channel),
                                answer -> {
                                    if (answer.admitted()) {
                                        admission.admit();
                                    }
                                }));
        RaftEventFanout events = new RaftEventFanout();
        events.to(new ClusterEventLogger(clock));
        events.to(
                new RaftHostEventListener() {
                    @Override
                    public void leaderReady(UUID lineage, long term) {
                        admission.admit();
                    }
                });
        RaftHost raft =
                own(
                        RaftHost.start(
                                config.node(),
                                incarnation,
                                raftFolder,
                                config.listen().at(config.listen().raft()),
                                tls,
                                files.settings(),
                                clock,
                                fatal,
                                sender,
                                events));
        raftRef.set(raft);
        AtomicReference<SiteStateMachineDriver> controllerRef = new AtomicReference<>();
        RaftClusterStateStore log =
                new RaftClusterStateStore(
                        raft,
                        role.lineage(),
                        guard::max,
                        seen -> {
                            SiteStateMachineDriver c = controllerRef.get();
                            if (c != null) {
                                c.higherEpochSeen(seen);
                            }
                        },
                        alarms);
        log.heed(new MixedVersionGuard(watch::versions));
        logRef.set(log);
        peers.follows(log::state);
        SiteSwitchSteps actions =
                new SiteSwitchSteps(
                        config.node(),
                        site,
                        mbrFile::current,
                        guard,
                        raft,
                        sender,
                        watch,
                        admission,
                        config.roleFile(),
                        config.data().resolve("site"));

        actions.closedState().ifPresent(log::remember);

        // Bytes and catalog.
        StorageWiring storage =
                new StorageWiring(config, started::add, log, guard, mbrFile, alarms, clock);
        storage.open(ownStore, raft, events, revocations);
        Optional<FolderChunkStore> folder = storage.folder();
        Optional<ChunkStore> store = folder.map(s -> s);
        StoreReplicationService shipping = storage.ship(cluster);
        AtomicReference<RehearsalRunner> rehearsalsRef = new AtomicReference<>();
        storage.serve(
                shipping,
                peers,
                epoch ->
                        ChunkStoreServer.here(
                                epoch, log, controllerRef.get(), rehearsalsRef.get()));
        PiecePresenceCheck gate =
                ChunkStoreServer.gate(store, peers, log, site, controllerRef::get);
        Optional<CatalogDatabase> catalog =
                own(new CatalogServer(config, tls, guard, gate, alarms, fatal)).start(log::state);

        // Jobs and sites.
        JobProgressTracker journal =
                new JobProgressTracker(config.data().resolve("job-logs"), clock);
        JobRunner jobs =
                own(new JobRunner(log, peers, journal, alarms, timing.of(Timing.Wait.AGENT_LOST)));
        DrProtectionRecorder marker = new DrProtectionRecorder(log, peers);
        marker.distrustsWhile(() -> shipping.isProtectionHurt(watch));
        CatalogReplicator pump = new CatalogReplicator(log::state, peers, timing);
        JobScheduler scheduler = new JobScheduler(log::state, clock);
        AtomicReference<CertificateManager> certificatesRef = new AtomicReference<>();
        DiskSpaceMonitor disks =
                new DiskSpaceMonitor(
                        List.of(
                                config.data(),
                                config.data().resolve("store"),
                                config.data().resolve("catalog")),
                        clock);
        AlertService alerts = new AlertService(config, tls.key(), log, watch, timing);
        Supplier<HostHealthReport> machine =
                () ->
                        NodeSelfReport.machine(
                                clock.instant(),
                                disks,
                                storage,
                                alerts,
                                certificatesRef.get(),
                                alarms());
        NodeSiteRpcHandler handler =
                new NodeSiteRpcHandler(
                        raft,
                        guard,
                        sender,
                        () ->
                                NodeSelfReport.status(
                                        site,
                                        log,
                                        watch,
                                        controllerRef.get(),
                                        shipping,
                                        machine.get()),
                        actions,
                        log,
                        peers);
        LeaderBackgroundTasks services =
                own(
                        new LeaderBackgroundTasks(
                                config.node(),
                                site,
                                raft,
                                log,
                                watch,
                                actions,
                                handler,
                                jobs,
                                marker,
                                pump,
                                scheduler,
                                mbrFile::current,
                                files.seed(),
                                clock));
        GcCoordinator gc =
                new GcCoordinator(
                        config.node(),
                        site,
                        log,
                        watch,
                        peers,
                        marker::isShown,
                        config.collection().every(),
                        config.collection().undelete(),
                        config.collection().grace(),
                        own(ClockJumpDetector.start(config.data().resolve("clock"), clock)),
                        clock);
        services.collects(gc::round);
        StoreGcClients stores = new StoreGcClients(config.node(), log, peers, clock);
        services.keepsPools(() ->
                PoolReconciler.byGrid(
                                log, peers, new AbsentMemberMonitor(watch, peers, stores, clock))
                        ::round);
        SiteSwitchService operations =
                new SiteSwitchService(
                        config.node(),
                        config.listen().host(),
                        site,
                        log,
                        watch,
                        actions,
                        services,
                        mbrFile::current);
        SiteStateMachineDriver controller =
                own(
                        new SiteStateMachineDriver(
                                files.machineConfig(mbrFile.current()),
                                cluster,
                                config.roleFile(),
                                guard,
                                sender,
                                log,
                                watch,
                                actions,
                                services,
                                operations,
                                new IdleBackoff(System::nanoTime, timing)));
        controllerRef.set(controller);
        handler.bind(controller);
        WriteAckWaiter acks =
                new WriteAckWaiter(
                        new WriteAckLogAdapter(log, controller, clock),
                        config.replication().degrade());
        services.overdueWhile(acks::isOverdue);
        var pool = TlsIdentity.pool(tls);
        Function<Endpoint, NodeApi> nodes =
                endpoint -> RestClient.of(pool, new TlsIdentity(tls), endpoint).api();
        Path auditFolder = config.data().resolve("audit");
        AuditSpool audit =
                own(new AuditSpool(auditFolder, config.node(), clock, controller.tempo()::stir));
        AuditLogSync sync =
                new AuditLogSync(
                        auditFolder,
                        audit,
                        new NodeAuditPeers(config.node(), log, controller, watch, nodes),
                        clock);
        DialInListener roaming = own(new DialInListener(config, tls, log::state, alarms));
        WalShipping wal = new WalShipping(log, peers, jobs, journal, clock);
        AgentLivenessMonitor agents = own(AgentLivenessMonitor.start(site, log::state, timing));
        WebConsoleLauncher console = new WebConsoleLauncher(config);
        NodeMethodPeers around = new NodeMethodPeers(config, mbrFile, watch, controller, nodes);
        var methods = own(around.start(log, peers, jobs, clock));
        HealthCollector collector =
                new HealthCollector(
                        config.node(),
                        site,
                        log,
                        watch,
                        shipping,
                        acks,
                        mbrFile::current,
                        controller,
                        machine,
                        () ->
                                Stream.of(
                                                pump.facts().stream(),
                                                gc.facts().stream(),
                                                ApprovalGate.facts(
                                                        log.state(), revocations, clock.instant()),
                                                OwnerHealthCollector.of(
                                                        log.state(), clock.instant()),
                                                sync.facts(),
                                                agents.facts(),
                                                roaming.facts(),
                                                wal.facts(),
                                                console.facts(),
                                                MethodHealthChecks.facts(methods.failures()),
                                                storage.facts())
                                        .<Fact>flatMap(facts -> facts)
                                        .toList(),
                        alarms,
                        clock);
        NodeMetrics metrics =
                new NodeMetrics(
                        config.node(),
                        site,
                        log,
                        controller,
                        acks,
                        shipping,
                        folder,
                        marker::isShown,
                        collector,
                        alarms,
                        clock);
        StatusService status =
                new StatusService(
                        config.node(),
                        site,
                        log,
                        watch,
                        peers,
                        marker,
                        shipping,
                        acks,
                        mbrFile::current,
                        collector,
                        clock);
        own(status::close);
        status.bind(controller, storage.keyring()::onDisk);
        RehearsalRunner rehearsals =
                new RehearsalRunner(
                        config,
                        raft,
                        files.settings(),
                        log,
                        guard,
                        controller,
                        files.machineConfig(mbrFile.current()),
                        store,
                        catalog,
                        clock,
                        new SecureRandom());
        rehearsalsRef.set(rehearsals);
        rehearsals.reachesAgentsBy(roaming);
        CertificateManager certificates =
                own(
                        files.certificates(
                                tls, storage.tls(), revocations, log, controller::role, clock));
        certificatesRef.set(certificates);
        metrics.tells(certificates::known);
        metrics.countsRefusalsOf(storage::budgets);
        TopologyManager roster = new TopologyManager(raft, log, watch, controller::state);
        services.removesSites(roster::finishRemoval);

        SurvivorMonitor survivors = own(new SurvivorMonitor(site, log, peers, controller::serves));
        NodeApiService api =
                new NodeApiService(
                        config.node(),
                        log,
                        controller,
                        survivors,
                        jobs,
                        journal,
                        marker,
                        peers,
                        status,
                        acks,
                        metrics,
                        rehearsals,
                        gc,
                        roster,
                        alerts,
                        certificates,
                        nodes,
                        clock,
                        new SecureRandom());
        scheduler.startsWith(api::startScheduled);
        scheduler.reaches(roaming::isConnected);
        api.describesClientsBy(client -> wal.described(roaming.described(client)));
        services.shipsWal(() ->
                wal.rounds(controller::serves, controller.tempo()::stir, api::startScheduled));
        scheduler.heeds(jobs::isAtWork, pump::silent);
        scheduler.admitsBy(jobs::capacityOf, jobs::isReading);
        status.countsWaits(() -> Stream.concat(scheduler.waits(), jobs.waits()));
        services.takesUp(new BackupResumer(log, jobs, api::requireGreenIsPossible)::round);
        scheduler.rehearsesWith(api::rehearse);
        services.chronicles(
                () -> new HistoryWriter(log::state, peers::catalog, status::stores, clock)::round);
        FileSearchService finder = new FileSearchService(api.serving(), log, peers);
        services.indexes(new SearchIndexScheduler(log::state, finder::index, clock));
        Consumer<Mbr> ifListed =
                next -> next.node(config.node()).ifPresent(_ -> mbrFile.update(next, guard.max()));
        events.to(new AppliedStateListener(log::lineage, controller::post, ifListed));
        events.to(controller.tempo());
        services.restsBy(controller.tempo());
        events.to(services);
        services.commandsWhile(controller::mayCommand);
        services.restoresGroups(
                GroupRestorer.of(log, peers, controller::mayCommand, alarms, audit, clock));
        services.drainsWhile(() -> controller.state().role() == SiteRole.DRAINING);
        RaftGroupMonitor group =
                own(
                        new RaftGroupMonitor(
                                raft,
                                log,
                                mbrFile::current,
                                config.node(),
                                controller::state,
                                controller::post,
                                controller::majorityAt));
        events.to(group);
        own(
                GrpcServerHost.builder(tls)
                        .alarms(alarms)
                        .listen(address(config.listen().site()))
                        .service(
                                new SiteRpcService(handler, incarnation, alarms),
                                Set.of(PeerIdentity.NODE))
                        .start());
        controller.start(role);
        own(PostRecoveryFailover.begin(config.data(), controller, watch));
        mbrFile.whenWritten(
                next -> controller.post(new SiteEvent.SitesChanged(files.machineConfig(next))));
        group.start(controller.tempo());
        shipping.start(controller);
        own(alerts).start(controller, collector);
        storage.start(controller.tempo());
        certificates.start(controller.tempo());
        survivors.start();
        own(sync).start(controller.tempo());
        List<Object> parts = new ArrayList<>(List.of(api));
        parts.add(new PieceListService(api.serving(), log, peers, marker, status));
        parts.add(new DrStatusService(log, watch, controller, survivors, mbrFile::current, clock));
        parts.add(finder);
        parts.addAll(api.parts());
        parts.add(new GroupRestoreService(api.serving(), log, peers, clock));
        AccountService people =
                new AccountService(api.serving(), log, tls, config.identity(), clock);
        parts.add(people);
        OwnerWiring owners = own(new OwnerWiring(config, tls, api, log, peers, controller, clock));
        parts.add(owners.api);
        parts.add(sync.api());
        parts.add(
                HistoryService.of(
                        site,
                        log::state,
                        peers,
                        status::stores,
                        marker,
                        agents::facts,
                        other -> watch.silentSince(other).isPresent(),
                        clock));
        parts.add(new JobSearch(log::state, api, journal, marker, clock));
        parts.add(methods);
        ApprovalClusterAccess registrar = ApprovalClusterAccess.of(log, api.serving());
        NodeApi whole = Apis.of(parts.toArray());
        alerts.reportFrom(whole);
        ApprovalGate eyes =
                new ApprovalGate(config.node(), whole, registrar, revocations, audit, clock);
        NodeApi gated =
                AuditInterceptor.around(
                        Authorizer.before(eyes.api(), log::state, clock), audit, log::state);
        if (site == Site.WITNESS || config.roles().equals(Set.of(NodeConfig.STORAGE))) {
            own(RestServer.start(config, tls, gated, alarms, audit, PortalSessionResolver.NONE));
        } else {
            roaming.start(controller.tempo());
            SessionManager open = own(new SessionManager(config, tls, people, clock));
            PortalSessionResolver portals =
                    new PortalSignInService(
                            open, audit, whole, owners.feed, WebConsoleLauncher.ownRest(config));
            own(RestServer.start(config, tls, gated, alarms, audit, portals));
            own(
                    JoinServer.open(
                            config,
                            tls,
                            new AuditedJoinHandler(
                                    JoinAdmissionService.of(
                                            config, tls, api, roaming::isConnected, alarms, clock),
                                    audit,
                                    log::state)));
            own(console)
                    .start(
                            mbrFile.current().name(),
                            tls,
                            gated,
                            new ConsoleAuthenticator(open, audit),
                            clock);
            events.to(console);
        }
        own(rehearsals);
    }

    private InetSocketAddress address(int port) {
        return new InetSocketAddress(BindAddressChooser.host(config.listen().host()), port);
    }

    /** The leader of a lineage, when it is another node: whom this member acknowledges to. */
    private Optional<NodeAddress> leaderElsewhere(
            RaftHost raft, MasterBackupRecordFile mbrFile, UUID lineage) {
        if (raft == null) {
            return Optional.empty();
        }
        return raft.leader(lineage)
                .filter(id -> !id.equals(config.node()))
                .flatMap(mbrFile.current()::node);
    }

    /** What this node has raised. */
    List<SecurityAlarmLog.Alarm> alarms() {
        return raised.get();
    }

    @Override
    public void close() {
        for (AutoCloseable part : started.reversed()) {
            try {
                part.close();
            } catch (Exception e) {
                LOG.warn("Closing {} failed: {}", part.getClass().getSimpleName(), e.toString());
            }
        }
        started.clear();
        ended.countDown();
    }
}
