package io.holdfast.node.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.holdfast.node.access.ApprovalGate;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.audit.AuditLogSync;
import io.holdfast.node.audit.AuditSpool;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.grouprestore.GroupRestorer;
import io.holdfast.node.health.MethodHealthChecks;
import io.holdfast.node.history.EvidenceWriter;
import io.holdfast.node.history.HistoryWriter;
import io.holdfast.node.jobs.BackupResumer;
import io.holdfast.node.jobs.LateBackupHolds;
import io.holdfast.node.jobs.UndoCopier;
import io.holdfast.node.plans.PlanContext;
import io.holdfast.node.plans.PlanRunner;
import io.holdfast.node.plans.WarmFollower;
import io.holdfast.node.rehearsal.RehearsalRunner;
import io.holdfast.node.service.backups.JobApiService;
import io.holdfast.node.service.backups.JobService;
import io.holdfast.node.service.backups.PieceService;
import io.holdfast.node.service.backups.PlanService;
import io.holdfast.node.service.enrolment.CertificateManager;
import io.holdfast.node.service.owners.OwnerHealthCollector;
import io.holdfast.node.service.resources.AddressChainCheck;
import io.holdfast.node.service.resources.PendingDomainMoves;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.service.routing.WriteAckLogAdapter;
import io.holdfast.node.service.search.FileSearchService;
import io.holdfast.node.service.search.SearchIndexScheduler;
import io.holdfast.node.service.status.AgentLivenessMonitor;
import io.holdfast.node.service.status.AlertService;
import io.holdfast.node.service.status.CopyMonitor;
import io.holdfast.node.service.status.HealthCollector;
import io.holdfast.node.service.status.HealthSource;
import io.holdfast.node.service.status.NodeMetrics;
import io.holdfast.node.service.status.StatusService;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SurvivorMonitor;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.PoolReconciler;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.vaults.VaultFeeders;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Wires the services that build on the site state machine: health, status, audit, routing and the leader's tasks. */
final class ServiceWiring {
    final WriteAckWaiter ackWaiter;
    final AuditSpool audit;
    final AuditLogSync auditSync;
    final AgentLivenessMonitor agentMonitor;
    final WebConsoleLauncher console;
    final AlertService alerts;
    final CertificateManager certificates;
    final NodeSelfReport selfReport;
    final HealthCollector healthCollector;
    final StatusService status;
    final RehearsalRunner rehearsals;
    final SurvivorMonitor survivors;
    final NodeMetrics metrics;
    final LeaderRouter router;
    final PieceService pieces;
    final JobService jobService;
    final JobApiService jobApi;
    final FileSearchService fileSearch;
    final PlanService plans;
    final VaultFeeders vaults;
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
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        SiteStateMachineDriver controller = site.controller;
        ackWaiter = new WriteAckWaiter(
                new WriteAckLogAdapter(stateStore, controller, clock),
                config.replication().degradeAfter());
        Path auditFolder = config.data().resolve("audit");
        audit = parts.own(new AuditSpool(auditFolder, config.node(), clock, core.backoff::recordActivity));
        auditSync = new AuditLogSync(
                auditFolder,
                audit,
                new NodeAuditPeers(config.node(), stateStore, controller, core.peerMonitor, core.restClients),
                clock);
        parts.own(jobs.dialInListener);
        agentMonitor = parts.own(AgentLivenessMonitor.start(core.site, stateStore::state, core.timing));
        console = new WebConsoleLauncher(config);
        vaults = parts.own(storage.newVaults(core, site.gc::mayExpire));
        parts.own(jobs.methodPush).start(core.backoff);
        alerts = new AlertService(config, core.tls.key(), stateStore, core.peerMonitor, wholeApi, core.timing);
        certificates = core.files.certificateManager(
                jobs.issuer, core.tls, storage.tls, core.revocations, stateStore, controller::role, clock);
        selfReport = new NodeSelfReport(core, storage, alerts, certificates);
        CopyMonitor copies = new CopyMonitor(
                core.site,
                () -> StateQueries.of(stateStore.state()),
                vaults,
                core.peerMonitor,
                controller::isServing,
                jobs.protectionRecorder::isShownProtected,
                clock);
        List<HealthSource> health = List.of(
                copies,
                () -> jobs.catalogReplicator.facts().stream(),
                () -> site.gc.facts().stream(),
                () -> ApprovalGate.healthFacts(stateStore.state(), core.revocations, clock.instant()),
                () -> OwnerHealthCollector.of(stateStore.state(), clock.instant()),
                () -> AddressChainCheck.healthFacts(stateStore.state()),
                auditSync::healthFacts,
                agentMonitor::healthFacts,
                jobs.dialInListener::healthFacts,
                jobs.continuous::healthFacts,
                () -> PendingDomainMoves.healthFacts(stateStore.state()),
                console::healthFacts,
                () -> MethodHealthChecks.facts(jobs.methodPush.failures()),
                () -> MethodHealthChecks.hookFacts(jobs.methodPush.hookFailures()),
                storage::healthFacts);
        healthCollector = new HealthCollector(
                config.node(),
                core.site,
                stateStore,
                core.peerMonitor,
                storage.shipping,
                ackWaiter,
                core.mbrFile::current,
                controller,
                selfReport::hostHealth,
                health,
                core.alarms,
                clock);
        metrics = new NodeMetrics(
                config.node(),
                core.site,
                stateStore,
                controller,
                ackWaiter,
                storage.shipping,
                storage.folderStore,
                jobs.protectionRecorder::isShownProtected,
                healthCollector,
                core.alarms,
                clock,
                certificates::knownCertificates,
                storage.budgets,
                vaults::views);
        status = new StatusService(
                config.node(),
                core.site,
                stateStore,
                core.peerMonitor,
                core.rpcClients,
                core.restClients,
                jobs.protectionRecorder,
                storage.shipping,
                ackWaiter,
                core.mbrFile::current,
                healthCollector,
                clock,
                controller,
                storage.keyring::fingerprintOnDisk,
                () -> Stream.concat(jobs.scheduler.waitReasons(), jobs.runner.waitReasons()),
                jobs.continuous,
                vaults::views);
        parts.own(status::close);
        rehearsals = new RehearsalRunner(
                config,
                core.raft,
                core.files.raftSettings(),
                stateStore,
                core.guard,
                controller,
                core.files.machineConfig(core.mbrFile.current()),
                storage.store,
                storage.catalog,
                clock,
                new SecureRandom(),
                jobs.dialInListener);
        parts.own(certificates);
        survivors = parts.own(new SurvivorMonitor(core.site, stateStore, core.rpcClients, controller::isServing));
        router = new LeaderRouter(config.node(), stateStore, controller, ackWaiter, core.restClients);
        pieces = new PieceService(router::queries, core.rpcClients, jobs.protectionRecorder, status, copies);
        jobService = new JobService(
                router::queries,
                stateStore,
                jobs.runner,
                jobs.progressTracker,
                jobs.protectionRecorder,
                ackWaiter,
                pieces,
                clock,
                new SecureRandom());
        jobApi = new JobApiService(config.node(), router, jobService, jobs.progressTracker, status);
        fileSearch = new FileSearchService(stateStore, core.rpcClients);

        StoreGcClients stores = new StoreGcClients(config.node(), stateStore, core.rpcClients, clock);
        Supplier<Runnable> pools = () -> PoolReconciler.usingGrid(
                        stateStore,
                        core.rpcClients,
                        new AbsentMemberMonitor(core.peerMonitor, core.rpcClients, stores, clock))::runOnce;
        Supplier<Runnable> groups = GroupRestorer.factory(
                stateStore,
                core.rpcClients,
                new UndoCopier(stateStore, jobs.progressTracker, jobs.runner),
                controller::mayCommand,
                core.alarms,
                audit,
                clock);
        Supplier<Runnable> continuousRounds =
                () -> jobs.continuous.newLeaderTask(core.backoff::recordActivity, jobApi::startScheduled);
        Supplier<Runnable> history = () -> new HistoryWriter(
                stateStore::state,
                core.rpcClients::catalog,
                status::stores,
                new EvidenceWriter(jobs.continuous::status, stateStore::submit),
                clock)::runRound;
        Runnable indexing = new SearchIndexScheduler(stateStore::state, fileSearch::updateIndex, clock);
        BackupResumer resumer = new BackupResumer(stateStore, jobs.runner, jobService::requireProtectionPossible);
        Runnable successors = () -> {
            if (site.leaderTasks.isReady()) { // only then are the epoch's suspensions known
                resumer.runOnce();
            }
        };
        PlanContext planContext = new PlanContext(
                stateStore,
                core.rpcClients,
                jobs.runner,
                jobs.progressTracker,
                jobService::openBackup,
                jobs.continuous::status,
                jobs.continuous::rollOver,
                jobs.continuous::replicatedCheckpoint,
                pieces::ls,
                request -> wholeApi.get().changes(request),
                jobs.methodPush::pushHooks,
                request -> wholeApi.get().switchover(request),
                audit,
                clock);
        WarmFollower follower = new WarmFollower(planContext);
        plans = new PlanService(router::queries, planContext, follower);
        leaderTasks = List.of(
                LeaderTask.of("warm-stand-ins", ofSeconds(1), follower::runOnce),
                new LeaderTask(
                        "plans",
                        ofMillis(10),
                        ofSeconds(5),
                        () -> new PlanRunner(planContext, core.backoff::recordActivity)),
                new LeaderTask("scheduler", ofSeconds(1), ofSeconds(5), () -> jobs.scheduler::runOnce),
                LeaderTask.of("indexing", LeaderTask.DEFAULT_IDLE_PERIOD, indexing),
                LeaderTask.of("domain-moves", ofSeconds(1), () -> PendingDomainMoves.release(stateStore)),
                LeaderTask.of("late-backups", ofSeconds(1), () -> LateBackupHolds.placeHolds(stateStore)),
                LeaderTask.of("vaults", ofMillis(200), vaults::runOnce),
                LeaderTask.of("garbage", ofSeconds(1), site.gc::runOnce),
                new LeaderTask("pools", ofSeconds(1), ofSeconds(5), pools),
                LeaderTask.of("successors", ofMillis(500), successors),
                new LeaderTask("group-restores", ofMillis(500), ofSeconds(5), groups),
                new LeaderTask("continuous", ofMillis(500), LeaderTask.DEFAULT_IDLE_PERIOD, continuousRounds),
                new LeaderTask("history", ofSeconds(2), LeaderTask.DEFAULT_IDLE_PERIOD, history));
    }
}
