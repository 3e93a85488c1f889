package io.holdfast.node.server;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.PieceGate;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.AlarmKeeper;
import io.holdfast.common.Listening;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.access.FourEyes;
import io.holdfast.node.access.Gate;
import io.holdfast.node.access.Registrar;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.audit.Audited;
import io.holdfast.node.audit.AuditedReception;
import io.holdfast.node.audit.Clerk;
import io.holdfast.node.audit.Spool;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.OwnStore;
import io.holdfast.node.config.RoleFile;
import io.holdfast.node.console.accounts.Visitors;
import io.holdfast.node.history.Chronicle;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.jobs.GroupRestorer;
import io.holdfast.node.jobs.JobJournal;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.Protector;
import io.holdfast.node.jobs.Scheduler;
import io.holdfast.node.jobs.Successors;
import io.holdfast.node.rehearsal.Rehearsals;
import io.holdfast.node.rest.JoinDoor;
import io.holdfast.node.rest.Portals;
import io.holdfast.node.rest.RestServer;
import io.holdfast.node.retention.ClockGuard;
import io.holdfast.node.retention.Garbage;
import io.holdfast.node.service.AgentWatch;
import io.holdfast.node.service.AlertService;
import io.holdfast.node.service.Attention;
import io.holdfast.node.service.Certificates;
import io.holdfast.node.service.DisasterService;
import io.holdfast.node.service.FindService;
import io.holdfast.node.service.GroupRestoreService;
import io.holdfast.node.service.IndexCare;
import io.holdfast.node.service.Invitations;
import io.holdfast.node.service.JobSearch;
import io.holdfast.node.service.LeaderView;
import io.holdfast.node.service.Metrics;
import io.holdfast.node.service.NodeService;
import io.holdfast.node.service.OwnerFacts;
import io.holdfast.node.service.PeopleService;
import io.holdfast.node.service.PieceLists;
import io.holdfast.node.service.Status;
import io.holdfast.node.signin.OpenSessions;
import io.holdfast.node.signin.PortalDesks;
import io.holdfast.node.site.GroupWatch;
import io.holdfast.node.site.NodeSiteHandler;
import io.holdfast.node.site.PeerWatch;
import io.holdfast.node.site.RecoveredStart;
import io.holdfast.node.site.SiteActions;
import io.holdfast.node.site.SiteController;
import io.holdfast.node.site.SiteOperations;
import io.holdfast.node.site.SiteRoster;
import io.holdfast.node.site.StateFollower;
import io.holdfast.node.state.Acknowledgements;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.MbrFile;
import io.holdfast.node.state.OldNodes;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.RecordView;
import io.holdfast.node.stores.CatalogPump;
import io.holdfast.node.stores.DiskWatch;
import io.holdfast.node.stores.PoolKeeper;
import io.holdfast.node.stores.Shipping;
import io.holdfast.node.view.MethodNeeds;
import io.holdfast.node.view.Needs.Fact;
import io.holdfast.node.view.RecordLog;
import io.holdfast.replication.raft.RaftEvents;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.StorageAdmission;
import io.holdfast.replication.raft.StorageIncarnation;
import io.holdfast.replication.site.MachineReport;
import io.holdfast.replication.site.NodeStatus;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.site.SiteService;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Release;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.HandshakeLimiter;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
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
 * One running node: wires the parts together and holds no decision. Started by {@code holdfast server};
 * closing it ends everything that it started, in the reverse order.
 */
final class NodeServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeServer.class);
    private static final String VERSION = Release.CURRENT.toString();

    private final List<AutoCloseable> started = new ArrayList<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final NodeConfig config;
    private int exitCode;
    private @Nullable RevocationList revocations;
    private Supplier<List<AlarmKeeper.Alarm>> raised = List::of;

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
    static NodeServer start(NodeConfig config, Consumer<String> fatal)
            throws IOException, ConfigException {
        NodeServer server = new NodeServer(config);
        try {
            server.wire(fatal);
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

    private void wire(Consumer<String> fatal) throws IOException, ConfigException {
        InstantSource clock = InstantSource.system();
        Site site = config.site();
        NodeFiles files = new NodeFiles(config);
        RoleFile role = files.role();
        OwnStore ownStore = new OwnStore(config);
        ownStore.requirePresent();
        EpochGuard guard = files.guard(role);
        TlsMaterial tls = TlsMaterial.load(config.identity());
        RevocationList revocations = RevocationList.open(config.data().resolve("revocations"), tls);
        this.revocations = revocations;
        revocations.current(false);
        tls.obey(revocations);
        UUID cluster = tls.identity().cluster();
        AtomicReference<ClusterLog> logRef = new AtomicReference<>();
        AlarmKeeper alarms =
                new AlarmKeeper(
                        clock,
                        subject -> {
                            ClusterLog known = logRef.get();
                            return known == null
                                    ? subject
                                    : RecordView.in(known.state()).subject(subject);
                        });
        raised = alarms::alarms;
        MbrFile mbrFile = own(MbrFile.open(config.mbr(), config.identity(), cluster));
        Peers peers = own(new Peers(tls, guard::max, mbrFile::current, alarms, clock));
        ChannelCache siteChannels = own(new ChannelCache(tls, alarms));

        // Raft, and what listens to it.
        Path raftFolder = config.data().resolve("raft");
        UUID incarnation = StorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID);
        StorageAdmission admission = StorageAdmission.of(raftFolder);
        AtomicReference<RaftHost> raftRef = new AtomicReference<>();
        PeerWatch watch =
                new PeerWatch(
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
        RaftFan events = new RaftFan();
        events.to(new RecordLog(clock));
        events.to(
                new RaftEvents() {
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
        AtomicReference<SiteController> controllerRef = new AtomicReference<>();
        ClusterLog log =
                new ClusterLog(
                        raft,
                        role.lineage(),
                        guard::max,
                        seen -> {
                            SiteController c = controllerRef.get();
                            if (c != null) {
                                c.higherEpochSeen(seen);
                            }
                        },
                        alarms);
        log.heed(new OldNodes(watch::versions));
        logRef.set(log);
        peers.follows(log::state);
        SiteActions actions =
                new SiteActions(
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
        StorageParts storage =
                new StorageParts(config, started::add, log, guard, mbrFile::current, alarms, clock);
        storage.open(ownStore, raft, events, revocations);
        Optional<FolderChunkStore> folder = storage.folder();
        Optional<ChunkStore> store = folder.map(s -> s);
        Shipping shipping = storage.ship(cluster);
        AtomicReference<Rehearsals> rehearsalsRef = new AtomicReference<>();
        storage.serve(
                shipping,
                peers,
                epoch -> DataServers.here(epoch, log, controllerRef.get(), rehearsalsRef.get()));
        PieceGate gate = DataServers.gate(store, peers, log, site, controllerRef::get);
        Optional<CatalogDatabase> catalog =
                own(new CatalogServer(config, tls, guard, gate, alarms, fatal)).start(log::state);

        // Jobs and sites.
        JobJournal journal = new JobJournal(config.data().resolve("job-logs"));
        JobRunner jobs = own(new JobRunner(log, peers, journal, alarms));
        Protector protector = new Protector(log, peers);
        protector.distrustsWhile(() -> shipping.isProtectionHurt(watch));
        CatalogPump pump = new CatalogPump(log::state, peers, CatalogPump.SWEEP);
        Scheduler scheduler = new Scheduler(log::state, clock);
        AtomicReference<Certificates> certificatesRef = new AtomicReference<>();
        DiskWatch disks =
                new DiskWatch(
                        List.of(
                                config.data(),
                                config.data().resolve("store"),
                                config.data().resolve("catalog")),
                        clock);
        AlertService alerts = new AlertService(config, tls.key(), log, watch, clock);
        Supplier<MachineReport> machine =
                () -> machine(clock.instant(), disks, storage, alerts, certificatesRef.get());
        NodeSiteHandler handler =
                new NodeSiteHandler(
                        raft,
                        guard,
                        sender,
                        () ->
                                status(
                                        site,
                                        log,
                                        watch,
                                        controllerRef.get(),
                                        shipping,
                                        machine.get()),
                        actions,
                        log,
                        peers);
        LeaderServices services =
                own(
                        new LeaderServices(
                                config.node(),
                                site,
                                raft,
                                log,
                                watch,
                                actions,
                                handler,
                                jobs,
                                protector,
                                pump,
                                scheduler,
                                mbrFile::current,
                                files.seed(),
                                clock));
        Garbage garbage =
                new Garbage(
                        config.node(),
                        site,
                        log,
                        watch,
                        peers,
                        protector::isShown,
                        config.collection().every(),
                        config.collection().undelete(),
                        config.collection().grace(),
                        own(ClockGuard.start(config.data().resolve("clock"), clock)),
                        clock);
        services.collects(garbage::round);
        services.keepsPools(PoolKeeper.byGrid(log, peers)::round);
        SiteOperations operations =
                new SiteOperations(
                        config.node(),
                        config.listen().host(),
                        site,
                        log,
                        watch,
                        actions,
                        services,
                        mbrFile::current);
        SiteController controller =
                own(
                        new SiteController(
                                files.machineConfig(mbrFile.current()),
                                cluster,
                                config.roleFile(),
                                guard,
                                sender,
                                log,
                                watch,
                                actions,
                                services,
                                operations));
        controllerRef.set(controller);
        handler.bind(controller);
        Acknowledgements acks =
                new Acknowledgements(
                        new LeaderView(log, controller, clock), config.replication().degrade());
        services.overdueWhile(acks::isOverdue);
        var pool = TlsIdentity.pool(tls);
        Function<Endpoint, NodeApi> nodes =
                endpoint -> RestClient.of(pool, new TlsIdentity(tls), endpoint).api();
        Path auditFolder = config.data().resolve("audit");
        Spool audit = own(new Spool(auditFolder, config.node(), clock, controller.tempo()::stir));
        Clerk clerk =
                new Clerk(
                        auditFolder,
                        audit,
                        new NodeFellows(config.node(), log, controller, watch, nodes),
                        clock);
        AgentWatch agents = own(AgentWatch.start(site, log::state, clock));
        NodeConsole console = new NodeConsole(config);
        NodeMethods around = new NodeMethods(config, mbrFile, watch, controller, nodes);
        var methods = own(around.start(log, peers, jobs));
        Attention attention =
                new Attention(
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
                                                garbage.facts().stream(),
                                                FourEyes.facts(
                                                        log.state(), revocations, clock.instant()),
                                                OwnerFacts.of(log.state(), clock.instant()),
                                                clerk.facts(),
                                                agents.facts(),
                                                console.facts(),
                                                MethodNeeds.facts(methods.failures()),
                                                storage.facts())
                                        .<Fact>flatMap(facts -> facts)
                                        .toList(),
                        alarms,
                        clock);
        Metrics metrics =
                new Metrics(
                        config.node(),
                        site,
                        log,
                        controller,
                        acks,
                        shipping,
                        folder,
                        protector::isShown,
                        attention,
                        alarms,
                        clock);
        Status status =
                new Status(
                        config.node(),
                        site,
                        log,
                        watch,
                        peers,
                        protector,
                        shipping,
                        acks,
                        mbrFile::current,
                        attention,
                        clock);
        own(status::close);
        status.bind(controller);
        Rehearsals rehearsals =
                new Rehearsals(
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
        Certificates certificates =
                own(
                        files.certificates(
                                tls, storage.tls(), revocations, log, controller::role, clock));
        certificatesRef.set(certificates);
        metrics.tells(certificates::known);
        metrics.countsRefusalsOf(storage::budgets);
        SiteRoster roster = new SiteRoster(raft, log, watch, controller::state);
        services.removesSites(roster::finishRemoval);

        NodeService api =
                new NodeService(
                        config.node(),
                        log,
                        controller,
                        jobs,
                        journal,
                        protector,
                        peers,
                        status,
                        acks,
                        metrics,
                        rehearsals,
                        garbage,
                        roster,
                        alerts,
                        certificates,
                        nodes,
                        clock,
                        new SecureRandom());
        scheduler.startsWith(api::startScheduled);
        scheduler.heeds(jobs::isAtWork, pump::silent);
        services.takesUp(new Successors(log, jobs, api::requireGreenIsPossible)::round);
        scheduler.rehearsesWith(api::rehearse);
        services.chronicles(
                () -> new Chronicle(log::state, peers::catalog, status::stores, clock)::round);
        FindService finder = new FindService(api.serving(), log, peers);
        services.indexes(new IndexCare(log::state, finder::index, clock));
        Consumer<Mbr> ifListed =
                next -> next.node(config.node()).ifPresent(_ -> mbrFile.update(next, guard.max()));
        events.to(new StateFollower(log::lineage, controller::post, ifListed));
        events.to(controller.tempo());
        services.restsBy(controller.tempo());
        events.to(services);
        services.commandsWhile(controller::mayCommand);
        services.restoresGroups(
                GroupRestorer.of(log, peers, controller::mayCommand, alarms, audit, clock));
        services.drainsWhile(() -> controller.state().role() == SiteRole.DRAINING);
        GroupWatch group =
                own(
                        new GroupWatch(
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
                                new SiteService(handler, incarnation, alarms),
                                Set.of(PeerIdentity.NODE))
                        .start());
        controller.start(role);
        own(RecoveredStart.begin(config.data(), controller, watch));
        mbrFile.whenWritten(
                next -> controller.post(new SiteEvent.SitesChanged(files.machineConfig(next))));
        group.start(controller.tempo());
        shipping.start(controller);
        own(alerts).start(controller, attention);
        storage.start(controller.tempo());
        certificates.start(controller.tempo());
        own(clerk).start(controller.tempo());
        List<Object> parts = new ArrayList<>(List.of(api));
        parts.add(new PieceLists(api.serving(), log, peers, protector, status));
        parts.add(new DisasterService(log, watch, controller, mbrFile::current, clock));
        parts.add(finder);
        parts.add(new GroupRestoreService(api.serving(), log, peers, clock));
        PeopleService people = new PeopleService(api.serving(), log, tls, config.identity(), clock);
        parts.add(people);
        OwnerParts owners = own(new OwnerParts(config, tls, api, log, peers, controller, clock));
        parts.add(owners.api);
        parts.add(clerk.api());
        parts.add(
                HistoryService.of(
                        site,
                        log::state,
                        peers,
                        status::stores,
                        protector,
                        agents::facts,
                        other -> watch.silentSince(other).isPresent(),
                        clock));
        parts.add(new JobSearch(log::state, api, journal, protector, clock));
        parts.add(methods);
        Registrar registrar = Registrar.of(log, api.serving());
        NodeApi whole = Apis.of(parts.toArray());
        FourEyes eyes = new FourEyes(config.node(), whole, registrar, revocations, audit, clock);
        NodeApi gated =
                Audited.around(Gate.before(eyes.api(), log::state, clock), audit, log::state);
        if (site == Site.WITNESS || config.roles().equals(Set.of(NodeConfig.STORAGE))) {
            own(RestServer.start(config, tls, gated, alarms, audit, Portals.NONE));
        } else {
            OpenSessions open = own(new OpenSessions(config, tls, people, clock));
            Portals portals =
                    new PortalDesks(open, audit, whole, owners.feed, NodeConsole.ownRest(config));
            own(RestServer.start(config, tls, gated, alarms, audit, portals));
            own(
                    JoinDoor.open(
                            config,
                            tls,
                            new AuditedReception(
                                    Invitations.of(config, tls, api, alarms, clock),
                                    audit,
                                    log::state)));
            own(console)
                    .start(mbrFile.current().name(), tls, gated, new Visitors(open, audit), clock);
            events.to(console);
        }
        own(rehearsals);
    }

    private InetSocketAddress address(int port) {
        return new InetSocketAddress(Listening.host(config.listen().host()), port);
    }

    /** The leader of a lineage, when it is another node: whom this member acknowledges to. */
    private Optional<NodeAddress> leaderElsewhere(RaftHost raft, MbrFile mbrFile, UUID lineage) {
        if (raft == null) {
            return Optional.empty();
        }
        return raft.leader(lineage)
                .filter(id -> !id.equals(config.node()))
                .flatMap(mbrFile.current()::node);
    }

    /** What this node has raised. */
    List<AlarmKeeper.Alarm> alarms() {
        return raised.get();
    }

    private static NodeStatus status(
            Site site,
            ClusterLog log,
            PeerWatch watch,
            SiteController controller,
            Shipping shipping,
            MachineReport machine) {
        return new NodeStatus(
                site,
                controller == null ? "BOOT" : controller.role(),
                Optional.of(log.lineage()),
                watch.lastContactMicros().orElse(0L),
                VERSION,
                shipping.report(),
                machine,
                controller == null ? 0 : controller.state().config().revision());
    }

    private MachineReport machine(
            Instant now,
            DiskWatch disks,
            StorageParts storage,
            AlertService alerts,
            @Nullable Certificates certificates) {
        return new MachineReport(
                ChronoUnit.MICROS.between(Instant.EPOCH, now),
                disks.look(),
                certificates == null ? List.of() : certificates.ending(),
                alerts.mute(),
                storage.folder().flatMap(FolderChunkStore::bucket).map(DataServers::bucket),
                storage.intake(disks),
                HandshakeLimiter.floods(),
                alarms());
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
