package io.holdfast.node.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.holdfast.node.access.ApprovalGate;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.audit.AuditLogSync;
import io.holdfast.node.audit.AuditSpool;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.health.MethodHealthChecks;
import io.holdfast.node.history.HistoryWriter;
import io.holdfast.node.jobs.BackupResumer;
import io.holdfast.node.jobs.GroupRestorer;
import io.holdfast.node.rehearsal.RehearsalRunner;
import io.holdfast.node.service.AddressChainCheck;
import io.holdfast.node.service.AgentLivenessMonitor;
import io.holdfast.node.service.AlertService;
import io.holdfast.node.service.CertificateManager;
import io.holdfast.node.service.FileSearchService;
import io.holdfast.node.service.HealthCollector;
import io.holdfast.node.service.HealthSource;
import io.holdfast.node.service.NodeApiService;
import io.holdfast.node.service.NodeMetrics;
import io.holdfast.node.service.OwnerHealthCollector;
import io.holdfast.node.service.PendingDomainMoves;
import io.holdfast.node.service.SearchIndexScheduler;
import io.holdfast.node.service.StatusService;
import io.holdfast.node.service.WriteAckLogAdapter;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SurvivorMonitor;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.PoolReconciler;
import io.holdfast.node.stores.StoreGcClients;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Wires the services that build on the site state machine: health, status, audit, the core API and the leader's tasks. */
final class ServiceWiring {
    final WriteAckWaiter acks;
    final AuditSpool audit;
    final AuditLogSync sync;
    final AgentLivenessMonitor agents;
    final WebConsoleLauncher console;
    final AlertService alerts;
    final CertificateManager certificates;
    final NodeSelfReport selfReport;
    final HealthCollector collector;
    final StatusService status;
    final RehearsalRunner rehearsals;
    final SurvivorMonitor survivors;
    final NodeApiService api;
    final FileSearchService finder;
    final List<LeaderTask> leaderTasks;

    ServiceWiring(
            NodeParts parts,
            CoreWiring core,
            StorageWiring storage,
            JobWiring jobs,
            SiteWiring site,
            Supplier<NodeApi> wholeApi)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore log = core.log;
        InstantSource clock = core.clock;
        SiteStateMachineDriver controller = site.controller;
        acks =
                new WriteAckWaiter(
                        new WriteAckLogAdapter(log, controller, clock),
                        config.replication().degrade());
        Path auditFolder = config.data().resolve("audit");
        audit = parts.own(new AuditSpool(auditFolder, config.node(), clock, core.backoff::stir));
        sync =
                new AuditLogSync(
                        auditFolder,
                        audit,
                        new NodeAuditPeers(config.node(), log, controller, core.watch, core.nodes),
                        clock);
        parts.own(jobs.roaming);
        agents = parts.own(AgentLivenessMonitor.start(core.site, log::state, core.timing));
        console = new WebConsoleLauncher(config);
        parts.own(jobs.methods).start(core.backoff);
        alerts = new AlertService(config, core.tls.key(), log, core.watch, wholeApi, core.timing);
        certificates =
                core.files.certificates(
                        jobs.issuer,
                        core.tls,
                        storage.tls,
                        core.revocations,
                        log,
                        controller::role,
                        clock);
        selfReport = new NodeSelfReport(core, storage, alerts, certificates);
        List<HealthSource> health =
                List.of(
                        () -> jobs.catalogs.facts().stream(),
                        () -> site.gc.facts().stream(),
                        () -> ApprovalGate.facts(log.state(), core.revocations, clock.instant()),
                        () -> OwnerHealthCollector.of(log.state(), clock.instant()),
                        () -> AddressChainCheck.facts(log.state()),
                        sync::facts,
                        agents::facts,
                        jobs.roaming::facts,
                        jobs.wal::facts,
                        () -> PendingDomainMoves.facts(log.state()),
                        console::facts,
                        () -> MethodHealthChecks.facts(jobs.methods.failures()),
                        storage::facts);
        collector =
                new HealthCollector(
                        config.node(),
                        core.site,
                        log,
                        core.watch,
                        storage.shipping,
                        acks,
                        core.mbrFile::current,
                        controller,
                        selfReport::machine,
                        health,
                        core.alarms,
                        clock);
        NodeMetrics metrics =
                new NodeMetrics(
                        config.node(),
                        core.site,
                        log,
                        controller,
                        acks,
                        storage.shipping,
                        storage.folder,
                        jobs.marker::isShown,
                        collector,
                        core.alarms,
                        clock,
                        certificates::known,
                        storage.budgets);
        status =
                new StatusService(
                        config.node(),
                        core.site,
                        log,
                        core.watch,
                        core.peers,
                        jobs.marker,
                        storage.shipping,
                        acks,
                        core.mbrFile::current,
                        collector,
                        clock,
                        controller,
                        storage.keyring::onDisk,
                        () -> Stream.concat(jobs.scheduler.waits(), jobs.runner.waits()));
        parts.own(status::close);
        rehearsals =
                new RehearsalRunner(
                        config,
                        core.raft,
                        core.files.settings(),
                        log,
                        core.guard,
                        controller,
                        core.files.machineConfig(core.mbrFile.current()),
                        storage.store,
                        storage.catalog,
                        clock,
                        new SecureRandom(),
                        jobs.roaming);
        parts.own(certificates);
        survivors = parts.own(new SurvivorMonitor(core.site, log, core.peers, controller::serves));
        api =
                new NodeApiService(
                        config.node(),
                        log,
                        controller,
                        survivors,
                        jobs.runner,
                        jobs.journal,
                        jobs.marker,
                        core.peers,
                        status,
                        acks,
                        metrics,
                        rehearsals,
                        site.gc,
                        site.roster,
                        alerts,
                        certificates,
                        core.nodes,
                        clock,
                        new SecureRandom(),
                        client -> jobs.wal.described(jobs.roaming.described(client)));
        finder = new FileSearchService(api.serving(), log, core.peers);

        StoreGcClients stores = new StoreGcClients(config.node(), log, core.peers, clock);
        Supplier<Runnable> pools =
                () ->
                        PoolReconciler.byGrid(
                                        log,
                                        core.peers,
                                        new AbsentMemberMonitor(
                                                core.watch, core.peers, stores, clock))
                                ::round;
        Supplier<Runnable> groups =
                GroupRestorer.of(
                        log, core.peers, controller::mayCommand, core.alarms, audit, clock);
        Supplier<Runnable> walRounds =
                () -> jobs.wal.rounds(core.backoff::stir, api::startScheduled);
        Supplier<Runnable> history =
                () ->
                        new HistoryWriter(log::state, core.peers::catalog, status::stores, clock)
                                ::round;
        Runnable indexing = new SearchIndexScheduler(log::state, finder::index, clock);
        BackupResumer resumer = new BackupResumer(log, jobs.runner, api::requireGreenIsPossible);
        Runnable successors =
                () -> {
                    if (site.leader.isReady()) { // only then are the epoch's suspensions known
                        resumer.round();
                    }
                };
        leaderTasks =
                List.of(
                        new LeaderTask(
                                "scheduler",
                                ofSeconds(1),
                                ofSeconds(5),
                                () -> jobs.scheduler::round),
                        LeaderTask.of("indexing", LeaderTask.IDLE, indexing),
                        LeaderTask.of(
                                "domain-moves",
                                ofSeconds(1),
                                () -> PendingDomainMoves.release(log)),
                        LeaderTask.of("garbage", ofSeconds(1), site.gc::round),
                        new LeaderTask("pools", ofSeconds(1), ofSeconds(5), pools),
                        LeaderTask.of("successors", ofMillis(500), successors),
                        new LeaderTask("group-restores", ofMillis(500), ofSeconds(5), groups),
                        new LeaderTask("wal", ofMillis(500), LeaderTask.IDLE, walRounds),
                        new LeaderTask("history", ofSeconds(2), LeaderTask.IDLE, history));
    }
}
