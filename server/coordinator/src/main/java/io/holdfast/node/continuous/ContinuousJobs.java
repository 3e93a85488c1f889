package io.holdfast.node.continuous;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.ContinuousPlanner;
import io.holdfast.node.jobs.DedupDomainMoveSender;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.OtherMachineProbe;
import io.holdfast.node.jobs.SuspectBackupMarker;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.node.stores.Checkpoints;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Job;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.standard.WalSource;
import io.holdfast.storage.client.StoredPiece;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** On the leader: keeps one job open for each source that is protected continuously, starts a base backup where its history breaks, and measures how far each site is behind. */
public final class ContinuousJobs {
    private static final Logger LOG = LoggerFactory.getLogger(ContinuousJobs.class);

    /** Longer than the pause between two jobs, and than a restart of the database. */
    private static final Duration MAX_LAG = Duration.ofMinutes(2);

    /** How long after a return a new leader still searches the returned store. */
    private static final Duration MAX_RETURN_AGE = Duration.ofDays(7);

    /** Each job asks a storage in each round. */
    private static final int MAX_TRACKED_AT_ONCE = 16;

    private static final List<Site> MACHINES = List.of(Site.LOCAL, Site.DR);

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final JobRunner jobRunner;
    private final JobProgressTracker progressTracker;
    private final InstantSource clock;
    private final CheckpointAdopter adopter;
    private final ArrivedCheckpoints arrived;
    private final OtherMachineProbe otherMachines;
    private final Map<UUID, CheckpointProgress> progressByJob = new ConcurrentHashMap<>();

    /** Interrupted jobs whose last checkpoint, if any, has been adopted. */
    private final Set<UUID> adoptedJobs = ConcurrentHashMap.newKeySet();

    /** Jobs that were ended only to list their data, so that the next need not wait. */
    private final Set<UUID> rolledOver = ConcurrentHashMap.newKeySet();

    /** What each job was ordered to leave out, as of when this leader first saw it. */
    private final Map<UUID, Scope> scopesByJob = new ConcurrentHashMap<>();

    private record Scope(BackupRules rules, List<String> excludes, boolean sharesMoments) {}

    private final Map<UUID, BiPredicate<CatalogRecord, JobTotals>> ransomwareTests = new ConcurrentHashMap<>();

    /** The checkpoints that were found at returned sites, and have yet to arrive here. */
    private final Map<Return, List<PieceHeader>> awaitedCheckpoints = new ConcurrentHashMap<>();

    private record Return(UUID lineage, long lastIndex, UUID client) {}

    private final BooleanSupplier isLeader;
    private volatile Instant leaderSince = Instant.MAX;

    public ContinuousJobs(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            JobRunner jobRunner,
            JobProgressTracker progressTracker,
            BooleanSupplier isLeader,
            Site site,
            InstantSource clock) {
        this.isLeader = isLeader;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.jobRunner = jobRunner;
        this.progressTracker = progressTracker;
        this.clock = clock;
        this.otherMachines = new OtherMachineProbe(rpcClients);
        this.adopter = new CheckpointAdopter(stateStore, rpcClients);
        this.arrived = new ArrivedCheckpoints(stateStore::queries, adopter, site);
    }

    public ArrivedCheckpoints arrived() {
        return arrived;
    }

    /** Ends a job, so that its last checkpoint becomes a backup, and lets the next begin at once. Returns false if the job goes on. */
    public boolean rollOver(JobRecord job) {
        if (!ContinuousJobRules.of(stateStore.state(), job.client(), ClusterHistory.sourceOf(job))
                .mayRollOver(clock.instant())) {
            return false;
        }
        rolledOver.add(job.id());
        try {
            jobRunner.cancel(job);
            return true;
        } catch (IOException | ApiException e) {
            rolledOver.remove(job.id());
            return false;
        }
    }

    /** The newest clean checkpoint of an open job that the other site has. Only the leader knows any. */
    public Optional<PieceHeader> replicatedCheckpoint(JobRecord job) {
        return Optional.ofNullable(progressByJob.get(job.id())).flatMap(CheckpointProgress::lastReplicatedIfClean);
    }

    /** Returns the periodic task for one leadership term.
     *
     * @param keepAwake stops the node from idling while a source is followed
     */
    public Runnable newLeaderTask(Runnable keepAwake, Consumer<Requests.Backup> startBackup) {
        leaderSince = clock.instant();
        progressByJob.clear();
        adoptedJobs.clear();
        awaitedCheckpoints.clear();
        return () -> round(keepAwake, startBackup);
    }

    private void round(Runnable keepAwake, Consumer<Requests.Backup> startBackup) {
        StateQueries queries = stateStore.queries();
        ClusterState state = queries.state();
        Set<UUID> newest = state.openJobs().stream()
                .filter(JobRecord::isContinuous)
                .gather(Gatherers.mapConcurrent(MAX_TRACKED_AT_ONCE, job -> {
                    attempt(job.client(), () -> trackJob(queries, job));
                    return job.id();
                }))
                .collect(Collectors.toCollection(HashSet::new));
        confirmReplicated(queries);
        for (Client client : queries.clients()) {
            for (String source : ContinuousPlanner.sourcesOf(state, client)) {
                keepAwake.run();
                ContinuousJobRules all = ContinuousJobRules.of(state, client.id(), source);
                for (Site machine : MACHINES) {
                    ContinuousJobRules rules = all.forMachine(machine, client.view());
                    rules.jobs().stream().limit(1).forEach(job -> newest.add(job.id()));
                    attempt(client.id(), () -> resume(queries, client, machine, rules, startBackup));
                }
                attempt(client.id(), () -> adoptReturned(queries, client, source));
            }
        }
        progressByJob.keySet().retainAll(newest);
        scopesByJob.keySet().retainAll(newest);
        ransomwareTests.keySet().retainAll(newest);
        adoptedJobs.retainAll(newest);
        rolledOver.retainAll(newest);
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void attempt(UUID client, Step step) {
        try {
            step.run();
        } catch (IOException | ApiException e) {
            LOG.debug("Continuous protection of client {} is delayed: {}", client, e.getMessage());
        }
    }

    private void trackJob(StateQueries queries, JobRecord job) throws IOException {
        Optional<Client> client = queries.client(job.client());
        String source = ClusterHistory.sourceOf(job);
        boolean wanted = client.filter(c ->
                                ContinuousPlanner.sourcesOf(queries.state(), c).contains(source))
                        .isPresent()
                && !hasServiceChanged(queries.state(), job);
        if (!wanted
                || hasOldKeys(queries, job)
                || queries.state().pendingSwitchover().isPresent()) {
            jobRunner.cancel(job); // the job stores the rest, and completes
        } else if (hasOldScope(queries, client.get(), job)
                || ContinuousPlanner.isBeingRestored(
                        queries.state(),
                        client.get(),
                        JobMachine.siteOf(job, client.get().view()),
                        source)) {
            end(job);
        }
        Progress reported = progressTracker.viewFromMemory(job.id()).progress();
        if (reported.getCheckpoint().size() != ChunkId.BYTES || reported.getCoveredSecond() <= 0) {
            return;
        }
        CheckpointProgress known = progressByJob.computeIfAbsent(job.id(), _ -> new CheckpointProgress());
        ChunkId checkpoint = WireCodec.chunkId(reported.getCheckpoint());
        if (!known.hasNewest(checkpoint)) {
            // The agent is not trusted to name a piece of its own.
            Optional<PieceHeader> header = rpcClients
                    .findPiece(queries.toPhysical(job.output()).endpoint(), checkpoint)
                    .map(StoredPiece::header)
                    .filter(piece -> piece.job().equals(job.id()) && Checkpoints.isCheckpoint(piece));
            if (header.isEmpty()) {
                return;
            }
            known.recordHeader(
                    checkpoint, header.get(), judge(queries, job, header.get().record(), reported));
        }
        known.recordCheckpoint(
                checkpoint, Instant.ofEpochSecond(Math.min(reported.getCoveredSecond(), 1L << 36)), clock.instant());
    }

    private record Awaited(JobRecord job, Endpoint storage, CheckpointProgress progress, List<ChunkId> pending) {}

    /** Asks the other site which checkpoints it has: a store once for all jobs, and a pool, which walks each manifest, for each job. */
    private void confirmReplicated(StateQueries queries) {
        ClusterState state = queries.state();
        if (state.hasOneSite() || state.replicationStatus().mode() != ReplicationStatus.Mode.SYNC) {
            return;
        }
        state.openJobs().stream()
                .flatMap(job -> awaited(queries, job).stream())
                .collect(Collectors.groupingBy(
                        one -> PoolQueries.poolMap(state, one.storage()).isPresent()
                                ? one.job().id()
                                : one.storage()))
                .values()
                .stream()
                .gather(Gatherers.mapConcurrent(MAX_TRACKED_AT_ONCE, jobs -> {
                    attempt(jobs.getFirst().job().client(), () -> confirm(jobs));
                    return jobs;
                }))
                .forEach(_ -> {});
    }

    private Optional<Awaited> awaited(StateQueries queries, JobRecord job) {
        CheckpointProgress known = progressByJob.get(job.id());
        // The other site adopts a checkpoint only of a job that it knows.
        if (known == null || !stateStore.ackProgress().isJobReplicated(job, stateStore::appliedIndex)) {
            return Optional.empty();
        }
        Endpoint storage = job.output().endpoint();
        return queries.addressAt(storage, queries.activeSite().peer())
                .filter(there -> !queries.currentAddress(storage).equals(Optional.of(there)))
                .map(there -> new Awaited(job, there, known, known.pending()))
                .filter(one -> !one.pending().isEmpty());
    }

    private void confirm(List<Awaited> jobs) throws IOException {
        BitSet lacking = rpcClients
                .storage(jobs.getFirst().storage())
                .missingPieces(
                        jobs.getFirst().job().id(),
                        jobs.stream().flatMap(one -> one.pending().stream()).toList());
        int from = 0;
        for (Awaited one : jobs) {
            int last = lacking.previousClearBit(from + one.pending().size() - 1);
            if (last >= from) {
                one.progress().markReplicated(one.pending().get(last - from));
            }
            from += one.pending().size();
        }
    }

    /** Ends a job, whose successor is to begin as soon as it may. */
    private void end(JobRecord job) throws IOException {
        if (!rolledOver.contains(job.id()) && !rollOver(job)) {
            jobRunner.cancel(job);
        }
    }

    private boolean hasOldScope(StateQueries queries, Client client, JobRecord job) {
        Scope now = new Scope(
                client.view().rules(), queries.excludes(client), client.view().continuous());
        return !scopesByJob.computeIfAbsent(job.id(), _ -> now).equals(now);
    }

    /** Returns whether a checkpoint is clean. The first that is not ends its job, since only a backup can be marked. */
    private boolean judge(StateQueries queries, JobRecord job, CatalogRecord checkpoint, Progress reported)
            throws IOException {
        JobTotals totals = new JobTotals(
                CatalogRowBuilder.fileCount(checkpoint),
                0,
                AgentReportTruncator.clampCount(checkpoint.sizeBytes()),
                0,
                AgentReportTruncator.clampCount(reported.getBytesNew()),
                AgentReportTruncator.clampCount(reported.getBytesStored()),
                0);
        boolean isSuspect = ransomwareTests
                .computeIfAbsent(job.id(), _ -> new SuspectBackupMarker(stateStore, rpcClients).newTest(checkpoint))
                .test(checkpoint, totals);
        if (isSuspect && BackupMarks.of(queries.state(), job.client()).isCleanAt(Long.MAX_VALUE)) {
            end(job);
        }
        return !isSuspect;
    }

    /** Whether another machine has entered service. The job then ends, because its backup is confirmed only as a whole. */
    private boolean hasServiceChanged(ClusterState state, JobRecord job) {
        String source = ClusterHistory.sourceOf(job);
        MachinesInService machines = MachinesInService.of(state, job.client());
        return JobMachine.isOnOtherMachine(job)
                ? machineInService(state, job.client(), source) == job.epoch().site()
                : !machines.lastChange(source, Moment.at(clock.instant()).micros())
                        .equals(machines.lastChange(source, job.openedMicros()));
    }

    private Site machineInService(ClusterState state, UUID client, String source) {
        return MachinesInService.of(state, client)
                .machineAt(source, Moment.at(clock.instant()).micros());
    }

    private static Site addressedMachine(StateQueries queries, Client client) {
        return MachinesInService.addressedMachine(client.view(), queries.activeSite());
    }

    private static boolean allowsAutomaticBase(StateQueries queries, Client client, ContinuousJobRules rules) {
        // Any other source is followed only on a machine that is in service.
        return !WalSource.isBase(rules.source())
                || ContinuousJobRules.of(queries.state(), client.id(), rules.source())
                        .isActiveMachineBackedUp(client.view(), queries.state().epoch());
    }

    /** Whether the job's client has got new keys since the job began. A rotation replaces the key before it moves the client. */
    private boolean hasOldKeys(StateQueries queries, JobRecord job) {
        UUID domain = Optional.ofNullable(progressByJob.get(job.id()))
                .flatMap(CheckpointProgress::newest)
                .map(PieceHeader::domain)
                .orElse(null);
        return domain != null
                && queries.client(job.client())
                        .filter(client -> !queries.domainKey(client).domain().equals(domain))
                        .flatMap(client -> queries.state().resource(client.id()))
                        .filter(stored -> DedupDomainMoveSender.deliverableMove(queries, stored.resource())
                                .isPresent())
                        .isPresent();
    }

    /** Whether the newest job cannot be continued without a new base backup. A new leader learns this only from the next job. */
    private boolean needsBase(StateQueries queries, ContinuousJobRules rules) {
        return rules.jobs().stream()
                .filter(job -> job.state() != JobState.OPEN)
                .limit(1)
                .anyMatch(job -> {
                    Outcome outcome = progressTracker.hasOutcome(job.id())
                            ? progressTracker.viewFromMemory(job.id()).outcome()
                            : null;
                    return hasOldKeys(queries, job)
                            || outcome != null && outcome.getTotals().getNeedsBaseBackup();
                });
    }

    private Optional<JobRecord> jobToAdopt(ContinuousJobRules rules) {
        return rules.interruptedJob().filter(job -> !adoptedJobs.contains(job.id()));
    }

    private void adoptReturned(StateQueries queries, Client client, String source) throws IOException {
        for (DivergenceReport report : recentReturns(queries.state())) {
            Return key = new Return(report.lineage(), report.lastIndex(), client.id());
            List<PieceHeader> found = awaitedCheckpoints.get(key);
            if (found == null) {
                found = adopter.findReturned(
                        queries,
                        report,
                        client.id(),
                        plan(queries, client, source).output().endpoint());
            }
            List<PieceHeader> awaited = new ArrayList<>();
            for (PieceHeader checkpoint : found) {
                if (!adopter.adoptReturned(queries, checkpoint)) {
                    awaited.add(checkpoint);
                }
            }
            awaitedCheckpoints.put(key, awaited);
        }
    }

    /** Returns no reports unless replication is in SYNC, because a search would block on the other site. */
    private List<DivergenceReport> recentReturns(ClusterState state) {
        return state.divergenceReports().stream()
                .filter(_ -> state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC)
                .filter(report -> clock.millis() - report.timeMicros() / 1000 < MAX_RETURN_AGE.toMillis())
                .toList();
    }

    private Job plan(StateQueries queries, Client client, String source) {
        return ContinuousPlanner.job(queries, client, source, Uuid7.of(clock.millis(), new SecureRandom()));
    }

    private void resume(
            StateQueries queries,
            Client client,
            Site machine,
            ContinuousJobRules ofMachine,
            Consumer<Requests.Backup> startBackup)
            throws IOException {
        String source = ofMachine.source();
        ClusterState state = queries.state();
        if (state.pendingSwitchover().isPresent()) {
            return;
        }
        Optional<JobRecord> cut = jobToAdopt(ofMachine);
        if (cut.isPresent()) {
            // Skip the store search if this leader saw the whole job and it reported no checkpoint.
            if (cut.get().openedMicros() / 1000 <= leaderSince.toEpochMilli()
                    || progressByJob.containsKey(cut.get().id())) {
                adopter.adoptInterrupted(queries, cut.get());
            }
            adoptedJobs.add(cut.get().id());
            return;
        }
        if (ofMachine.openJob().isPresent()
                || queries.noBackupReason(client, state.epoch().site()).isPresent()
                || RunStore.keepsDown(state, client.id(), machine, source)
                || reasonToWait(state, client, machine, source).isPresent()) {
            return;
        }
        long historyStart = ContinuousPlanner.historyStartMicros(state, client.id(), source);
        ContinuousJobRules rules = ofMachine.since(historyStart);
        boolean isOther = machine != addressedMachine(queries, client);
        if (isOther
                && (machineInService(state, client.id(), source) != machine
                        || !otherMachines.wasRecentlyReachable(queries, client))) {
            return;
        }
        boolean needsBase = needsBase(queries, rules) || (historyStart > 0 && rules.lacksFirstBase());
        if (needsBase && !isOther && allowsAutomaticBase(queries, client, rules) && rules.isBaseDue(clock.instant())) {
            LOG.info("Client {} gets a base backup, since {} cannot be continued", client.name(), source);
            startBackup.accept(new Requests.Backup(
                    client.name(), source, Continuous.hasStates(source) ? "incremental" : "full", null));
        } else if (!(needsBase && rules.isBaseRunning())
                && (rules.isDue(state.epoch(), clock.instant())
                        || hasRolledOver(rules)
                        || rules.wasEndedForRestore(state, clock.instant()))) {
            Job job = plan(queries, client, source);
            JobPlanner.requireRunnable(queries, client, job);
            if (isOther) {
                job = JobMachine.onOtherMachine(job, Moment.at(clock.instant()).micros());
            }
            stateStore.submit(new StateCommand.JobOpened(job, "backup", client.id(), Continuous.LEVEL), job.id());
            jobRunner.follow(job.id());
        }
    }

    /** Why a machine's data must not become a source's newest state now. A PostgreSQL server's own history shows that. */
    private static Optional<String> reasonToWait(ClusterState state, Client client, Site machine, String source) {
        if (WalSource.isBase(source)) {
            return Optional.empty();
        }
        Optional<String> limit = ContinuousPlanner.exceededLimit(state, client, source);
        if (limit.isPresent()) {
            return limit;
        }
        if (RunStore.isChanging(state, client.id())) {
            return Optional.of("it waits for a plan to end");
        }
        if (!MachinesInService.of(state, client.id())
                .unconfirmedSources(List.of(source), machine, Long.MAX_VALUE)
                .isEmpty()) {
            return Optional.of(
                    "its machine at %s is not in service. Restore it there, or confirm it".formatted(machine.word()));
        }
        return Optional.of("it waits for a restore to end")
                .filter(_ -> ContinuousPlanner.isBeingRestored(state, client, machine, source));
    }

    private boolean hasRolledOver(ContinuousJobRules rules) {
        return rules.jobs().stream()
                .limit(1)
                .anyMatch(job -> rolledOver.contains(job.id())
                        && (job.state().isComplete() || job.state() == JobState.CANCELLED));
    }

    /** Adds the status of continuous protection to a client's view. */
    public ClientView withStatus(ClientView view) {
        List<ClientView.Wal> all =
                stateStore.queries().client(view.id()).map(this::status).orElse(List.of());
        return all.isEmpty() ? view : view.withWal(all);
    }

    /** The status of each of a client's continuous sources. */
    public List<ClientView.Wal> status(Client client) {
        StateQueries queries = stateStore.queries();
        return ContinuousPlanner.sourcesOf(queries.state(), client).stream()
                .map(source -> view(queries, client, source))
                .toList();
    }

    private ClientView.Wal view(StateQueries queries, Client client, String source) {
        ContinuousJobRules all = ContinuousJobRules.of(queries.state(), client.id(), source);
        ContinuousJobRules serving = all.inService(queries.state(), client);
        ContinuousJobRules rules = serving.openJob().isPresent()
                ? serving
                : all.forMachine(addressedMachine(queries, client), client.view());
        Optional<CheckpointProgress> live = rules.openJob().map(job -> progressByJob.get(job.id()));
        // Only the leader follows an open job. Elsewhere, the failure of the job before would pass for the present
        // state.
        boolean isUnobserved = !isLeader.getAsBoolean() && rules.openJob().isPresent();
        Optional<Instant> here = rules.openJob()
                .filter(_ -> isUnobserved)
                .or(() -> jobToAdopt(serving))
                .flatMap(arrived::of);
        Double stored = lagSeconds(
                live.flatMap(CheckpointProgress::storedUntil).or(() -> here).or(all::coveredUntil));
        Optional<String> problem = queries.noBackupReason(client, queries.activeSite())
                .or(() -> rules.openJob()
                        .flatMap(job -> jobRunner.slotAwaitedBy(job.id()))
                        .map(why -> "it waits for " + why.description()))
                .or(() -> live.isEmpty() && !isUnobserved ? blockingReason(queries, client, rules) : Optional.empty())
                .or(() -> Optional.of("no job has stored any for minutes")
                        .filter(_ -> !isUnobserved && stored != null && stored > MAX_LAG.toSeconds()));
        return new ClientView.Wal(
                source,
                stored,
                lagSeconds(live.flatMap(CheckpointProgress::protectedUntil)
                        .or(() -> here.filter(_ -> arrived.site() != queries.activeSite()))
                        .or(() -> all.alsoAt(queries.activeSite().peer()).coveredUntil())
                        .map(moment -> client.view().continuous() ? Continuous.sharedMoment(moment) : moment)),
                problem.orElse(null),
                isLeader.getAsBoolean() ? isAdoptionPending(queries.state(), client, all) : null);
    }

    /** Whether a client has a checkpoint that is no backup yet, because its job was interrupted. */
    private boolean isAdoptionPending(ClusterState state, Client client, ContinuousJobRules rules) {
        return MACHINES.stream()
                        .anyMatch(machine -> jobToAdopt(rules.forMachine(machine, client.view()))
                                .isPresent())
                || awaitsReturned(state, client);
    }

    private boolean awaitsReturned(ClusterState state, Client client) {
        return recentReturns(state).stream()
                .map(report -> new Return(report.lineage(), report.lastIndex(), client.id()))
                .anyMatch(key -> !List.of().equals(awaitedCheckpoints.get(key)));
    }

    /** Whether a returned site may have checkpoints that are no backups yet. Only the leader knows any. */
    public boolean awaitsReturnedCheckpoints(ClusterState state) {
        return isLeader.getAsBoolean()
                && StateQueries.of(state).clients().stream()
                        .anyMatch(client ->
                                !ContinuousPlanner.sourcesOf(state, client).isEmpty() && awaitsReturned(state, client));
    }

    private Optional<String> blockingReason(StateQueries queries, Client client, ContinuousJobRules rules) {
        String source = rules.source();
        if (!WalSource.isBase(source)) {
            long historyStart = ContinuousPlanner.historyStartMicros(queries.state(), client.id(), source);
            ContinuousJobRules current = rules.since(historyStart);
            return reasonToWait(queries.state(), client, addressedMachine(queries, client), source)
                    .or(() -> Optional.of("it waits for a backup, which starts by itself")
                            .filter(_ -> historyStart > 0 && current.lacksFirstBase()))
                    .or(current::blockingReason);
        }
        boolean hasTakenOver =
                rules.jobs().isEmpty() && rules.bases().isEmpty() && addressedMachine(queries, client) == Site.DR;
        if (!needsBase(queries, rules) && !hasTakenOver) {
            return rules.blockingReason();
        }
        String next;
        if (rules.hasNewBase()) {
            next = ", which has just ended";
        } else if (rules.isBaseRunning()) {
            next = ", which is running";
        } else if (allowsAutomaticBase(queries, client, rules)) {
            next = ", which starts by itself"
                    + rules.failedBase()
                            .map(job -> ". The last attempt has failed; see: holdfast jobs " + job.id())
                            .orElse("");
        } else {
            next =
                    ". The newest one is of the client's other machine. Once this one has the right data: holdfast backup "
                            + client.name();
        }
        String why = rules.jobs().stream().limit(1).anyMatch(job -> hasOldKeys(queries, job))
                ? "The client has new keys. WAL is shipped again after a new base backup"
                : rules.blockingReason().filter(_ -> !hasTakenOver).orElse("It needs a new base backup");
        return Optional.of(why + next);
    }

    private @Nullable Double lagSeconds(Optional<Instant> until) {
        return until.map(moment ->
                        Math.max(0, Duration.between(moment, clock.instant()).toMillis()) / 1e3)
                .orElse(null);
    }

    /** The sources whose protection has stopped. Only the leader knows, once its jobs have reported. */
    public Stream<Fact> healthFacts() {
        if (!isLeader.getAsBoolean() || clock.instant().minusSeconds(15).isBefore(leaderSince)) {
            return Stream.empty();
        }
        StateQueries queries = stateStore.queries();
        List<Fact> facts = new ArrayList<>();
        for (Client client : queries.clients()) {
            for (String source : ContinuousPlanner.sourcesOf(queries.state(), client)) {
                ClientView.Wal wal = view(queries, client, source);
                Double lag = wal.storedSeconds();
                if (wal.problem() != null && (lag == null || lag > MAX_LAG.toSeconds())) {
                    facts.add(stoppedFact(client.name(), wal));
                }
            }
        }
        return facts.stream();
    }

    private static Fact stoppedFact(String client, ClientView.Wal wal) {
        if (!WalSource.isBase(wal.source())) {
            return Fact.stated(
                    "continuous-stopped",
                    "client " + client,
                    "The changes of %s on client %s are not being stored: %s"
                            .formatted(wal.source(), client, wal.problem()),
                    "holdfast jobs --client " + client);
        }
        return Fact.stated(
                "wal-stopped",
                "client " + client,
                "The WAL of %s on client %s is not being shipped, and a slot keeps it on the database's disk up to max_slot_wal_keep_size: %s"
                        .formatted(wal.source(), client, wal.problem()),
                "holdfast jobs --client " + client);
    }
}
