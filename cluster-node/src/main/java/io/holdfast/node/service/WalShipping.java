package io.holdfast.node.service;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.jobs.DedupDomainMoveSender;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.OtherMachineProbe;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Job;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.standard.WalSource;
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
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** On the leader: keeps one job open for each server whose WAL is shipped, starts a base backup where its history breaks, and measures how far each site is behind. */
public final class WalShipping {
    private static final Logger LOG = LoggerFactory.getLogger(WalShipping.class);

    /** Longer than the pause between two jobs, and than a restart of the database. */
    private static final Duration LATE = Duration.ofMinutes(2);

    /** How long after a return a new leader still searches the returned store. */
    private static final Duration MAX_RETURN_AGE = Duration.ofDays(7);

    private static final List<Site> MACHINES = List.of(Site.LOCAL, Site.DR);

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;
    private final JobRunner jobs;
    private final JobProgressTracker journal;
    private final InstantSource clock;
    private final WalCheckpointAdopter adopter;
    private final OtherMachineProbe otherMachines;
    private final Map<UUID, WalProgress> progress = new ConcurrentHashMap<>();

    /** Interrupted jobs whose last checkpoint, if any, has been adopted. */
    private final Set<UUID> settled = ConcurrentHashMap.newKeySet();

    /** The dedup domain that each job stores in. */
    private final Map<UUID, UUID> domains = new ConcurrentHashMap<>();

    /** The checkpoints that were found at returned sites, and have yet to arrive here. */
    private final Map<Return, List<PieceHeader>> returned = new ConcurrentHashMap<>();

    private record Return(UUID lineage, long lastIndex, UUID client) {}

    private final BooleanSupplier leads;
    private volatile Instant leadsSince = Instant.MAX;

    public WalShipping(
            RaftClusterStateStore log,
            NodeRpcClients peers,
            JobRunner jobs,
            JobProgressTracker journal,
            BooleanSupplier leads,
            InstantSource clock) {
        this.leads = leads;
        this.log = log;
        this.peers = peers;
        this.jobs = jobs;
        this.journal = journal;
        this.clock = clock;
        this.otherMachines = new OtherMachineProbe(peers);
        this.adopter = new WalCheckpointAdopter(log, peers);
    }

    /**
     * Returns the periodic task for one leadership term.
     *
     * @param keepAwake stops the node from idling while WAL is shipped
     */
    public Runnable rounds(Runnable stir, Consumer<Requests.Backup> startBackup) {
        leadsSince = clock.instant();
        progress.clear();
        settled.clear();
        returned.clear();
        return () -> round(stir, startBackup);
    }

    private void round(Runnable stir, Consumer<Requests.Backup> startBackup) {
        StateQueries lookup = StateQueries.in(log.state());
        ClusterState state = lookup.state();
        Set<UUID> newest = new HashSet<>();
        for (JobRecord job : state.openJobs()) {
            if (job.isLog()) {
                newest.add(job.id());
                attempt(job.client(), () -> watch(lookup, job));
            }
        }
        for (Client client : lookup.clients()) {
            for (String source : client.view().walSources()) {
                stir.run();
                WalJobRules all = WalJobRules.of(state, client.id(), source);
                for (Site machine : MACHINES) {
                    WalJobRules rules = all.on(machine, client.view());
                    rules.jobs().stream().limit(1).forEach(job -> newest.add(job.id()));
                    attempt(client.id(), () -> resume(lookup, client, machine, rules, startBackup));
                }
                attempt(client.id(), () -> adoptReturned(lookup, client, source));
            }
        }
        progress.keySet().retainAll(newest);
        domains.keySet().retainAll(newest);
        settled.retainAll(newest);
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void attempt(UUID client, Step step) {
        try {
            step.run();
        } catch (IOException | ApiException e) {
            LOG.debug("WAL shipping for client {} is delayed: {}", client, e.getMessage());
        }
    }

    private void watch(StateQueries lookup, JobRecord job) throws IOException {
        boolean wanted =
                lookup.client(job.client())
                                .filter(c ->
                                        c.view().walSources().contains(WalJobRules.sourceOf(job)))
                                .isPresent()
                        && !hasServiceChanged(lookup.state(), job);
        if (!wanted || hasOldKeys(lookup, job) || lookup.state().draining().isPresent()) {
            jobs.cancel(job); // the job stores the remaining WAL and completes
        }
        Progress said = journal.brief(job.id()).progress();
        if (said.getCheckpoint().size() != ChunkId.BYTES || said.getCoveredSecond() <= 0) {
            return;
        }
        WalProgress known = progress.computeIfAbsent(job.id(), _ -> new WalProgress());
        known.reported(
                WireCodec.chunkId(said.getCheckpoint()),
                Instant.ofEpochSecond(Math.min(said.getCoveredSecond(), 1L << 36)),
                clock.instant());
        List<ChunkId> pending = known.pending();
        Endpoint storage = job.job().pairs().getFirst().output().endpoint();
        if (!domains.containsKey(job.id())) {
            peers.piece(
                            lookup.physical(JobPlanner.location(job.job())).endpoint(),
                            WireCodec.chunkId(said.getCheckpoint()))
                    .ifPresent(piece -> domains.put(job.id(), piece.header().domain()));
        }
        Optional<Endpoint> other =
                lookup.at(storage, lookup.state().epoch().site().peer())
                        .filter(there -> !lookup.now(storage).equals(Optional.of(there)));
        // The other site adopts a checkpoint only of a job that it knows.
        if (!pending.isEmpty()
                && other.isPresent()
                && !lookup.state().hasOneSite()
                && lookup.state().repl().mode() == ReplicationStatus.Mode.SYNC
                && log.acknowledged().isRecorded(job, log::appliedIndex)) {
            BitSet lacking = peers.storage(other.get()).lacks(job.id(), pending);
            int last = lacking.previousClearBit(pending.size() - 1);
            if (last >= 0) {
                known.arrived(pending.get(last));
            }
        }
    }

    /** A job's WAL is confirmed or not as a whole, so the job ends when another machine enters service. */
    private boolean hasServiceChanged(ClusterState state, JobRecord job) {
        String source = WalJobRules.sourceOf(job);
        Site now = inService(state, job.client(), source);
        return JobMachine.isOther(job)
                ? now == job.epoch().site()
                : now != MachinesInService.of(state, job.client()).at(source, job.openedMicros());
    }

    private Site inService(ClusterState state, UUID client, String source) {
        return MachinesInService.of(state, client).at(source, Moment.at(clock.instant()).micros());
    }

    private static Site addressed(StateQueries lookup, Client client) {
        return MachinesInService.addressed(client.view(), lookup.state().epoch().site());
    }

    private static boolean getsBaseUnasked(StateQueries lookup, Client client, WalJobRules rules) {
        return WalJobRules.of(lookup.state(), client.id(), WalSource.of(rules.server()))
                .isOfActiveMachine(client.view(), lookup.state().epoch());
    }

    /** Whether the job's client has got new keys since the job began. A rotation replaces the key before it moves the client. */
    private boolean hasOldKeys(StateQueries lookup, JobRecord job) {
        UUID domain = domains.get(job.id());
        return domain != null
                && lookup.client(job.client())
                        .filter(client -> !lookup.key(client).domain().equals(domain))
                        .flatMap(client -> lookup.state().resource(client.id()))
                        .filter(stored ->
                                DedupDomainMoveSender.of(lookup, stored.resource()).isPresent())
                        .isPresent();
    }

    /** Whether the newest job cannot be continued without a new base backup. A new leader learns this only from the next job. */
    private boolean needsBase(StateQueries lookup, WalJobRules rules) {
        return rules.jobs().stream()
                .filter(job -> job.state() != JobState.OPEN)
                .limit(1)
                .anyMatch(job -> {
                    Outcome outcome =
                            journal.heardEnd(job.id()) ? journal.brief(job.id()).outcome() : null;
                    return hasOldKeys(lookup, job)
                            || outcome != null && outcome.getTotals().getNeedsBaseBackup();
                });
    }

    private Optional<JobRecord> unsettled(WalJobRules rules) {
        return rules.cutOff().filter(job -> !settled.contains(job.id()));
    }

    private void adoptReturned(StateQueries lookup, Client client, String source)
            throws IOException {
        for (DivergenceReport report : recentReturns(lookup.state())) {
            Return key = new Return(report.lineage(), report.lastIndex(), client.id());
            List<PieceHeader> found = returned.get(key);
            if (found == null) {
                found =
                        adopter.findReturned(
                                lookup,
                                report,
                                client.id(),
                                JobPlanner.location(plan(lookup, client, source)).endpoint());
            }
            List<PieceHeader> awaited = new ArrayList<>();
            for (PieceHeader checkpoint : found) {
                if (!adopter.adoptReturned(lookup, checkpoint)) {
                    awaited.add(checkpoint);
                }
            }
            returned.put(key, awaited);
        }
    }

    /** Returns no reports unless replication is in SYNC, because a search would block on the other site. */
    private List<DivergenceReport> recentReturns(ClusterState state) {
        return state.reports().stream()
                .filter(_ -> state.repl().mode() == ReplicationStatus.Mode.SYNC)
                .filter(report ->
                        clock.millis() - report.timeMicros() / 1000 < MAX_RETURN_AGE.toMillis())
                .toList();
    }

    private Job plan(StateQueries lookup, Client client, String source) {
        UUID id = Uuid7.of(clock.millis(), new SecureRandom());
        return JobPlanner.backup(lookup, client, source, id, JobPlanner.pieceFor(id));
    }

    private void resume(
            StateQueries lookup,
            Client client,
            Site machine,
            WalJobRules rules,
            Consumer<Requests.Backup> startBackup)
            throws IOException {
        String source = WalSource.of(rules.server());
        ClusterState state = lookup.state();
        if (state.draining().isPresent()) {
            return;
        }
        Optional<JobRecord> cut = unsettled(rules);
        if (cut.isPresent()) {
            // Skip the store search if this leader saw the whole job and it reported no checkpoint.
            if (cut.get().openedMicros() / 1000 <= leadsSince.toEpochMilli()
                    || progress.containsKey(cut.get().id())) {
                adopter.adoptCutOff(lookup, cut.get());
            }
            settled.add(cut.get().id());
            return;
        }
        if (lookup.unbacked(client, state.epoch().site()).isPresent()) {
            return;
        }
        boolean isOther = machine != addressed(lookup, client);
        if (isOther
                && (inService(state, client.id(), source) != machine
                        || rules.open().isPresent()
                        || !otherMachines.hasAnswered(lookup, client))) {
            return;
        }
        boolean needsBase = needsBase(lookup, rules);
        if (needsBase
                && !isOther
                && getsBaseUnasked(lookup, client, rules)
                && rules.isBaseDue(clock.instant())) {
            LOG.info(
                    "Client {} gets a base backup, since {} cannot be continued",
                    client.view().name(),
                    source);
            startBackup.accept(
                    new Requests.Backup(
                            client.view().name(), WalSource.baseOf(source), "full", null, false));
        } else if (!(needsBase && rules.baseRuns())
                && rules.isDue(state.epoch(), clock.instant())) {
            Job job = plan(lookup, client, source);
            JobPlanner.requirePossible(lookup, client, job);
            if (isOther) {
                job = JobMachine.onOtherMachine(job, Moment.at(clock.instant()).micros());
            }
            log.submit(
                    new StateCommand.JobOpened(job, "backup", client.id(), WalSource.LEVEL),
                    job.id());
            jobs.follow(job.id());
        }
    }

    /** Adds the WAL shipping status to a client's view. */
    public ClientView described(ClientView view) {
        StateQueries lookup = StateQueries.in(log.state());
        List<ClientView.Wal> all =
                lookup.client(view.id()).stream()
                        .flatMap(client ->
                                client.view().walSources().stream()
                                        .map(source -> view(lookup, client, source)))
                        .toList();
        return all.isEmpty() ? view : view.withWal(all);
    }

    private ClientView.Wal view(StateQueries lookup, Client client, String source) {
        WalJobRules all = WalJobRules.of(lookup.state(), client.id(), source);
        WalJobRules serving = all.on(inService(lookup.state(), client.id(), source), client.view());
        WalJobRules rules =
                serving.open().isPresent()
                        ? serving
                        : all.on(addressed(lookup, client), client.view());
        Optional<WalProgress> live = rules.open().map(job -> progress.get(job.id()));
        Double stored = age(live, WalProgress::storedUntil, all.coveredUntil(false));
        Optional<String> problem =
                lookup.unbacked(client, lookup.state().epoch().site())
                        .or(() ->
                                live.isEmpty() ? obstacle(lookup, client, rules) : Optional.empty())
                        .or(() ->
                                Optional.of("no job has stored any for minutes")
                                        .filter(_ -> stored != null && stored > LATE.toSeconds()));
        return new ClientView.Wal(
                WalSource.baseOf(source),
                stored,
                age(live, WalProgress::protectedUntil, all.coveredUntil(true)),
                problem.orElse(null),
                leads.getAsBoolean() ? isListing(lookup.state(), client, all) : null);
    }

    private boolean isListing(ClusterState state, Client client, WalJobRules rules) {
        return MACHINES.stream()
                        .anyMatch(
                                machine -> unsettled(rules.on(machine, client.view())).isPresent())
                || recentReturns(state).stream()
                        .anyMatch(report ->
                                !List.of()
                                        .equals(
                                                returned.get(
                                                        new Return(
                                                                report.lineage(),
                                                                report.lastIndex(),
                                                                client.id()))));
    }

    private Optional<String> obstacle(StateQueries lookup, Client client, WalJobRules rules) {
        boolean hasTakenOver =
                rules.jobs().isEmpty()
                        && rules.bases().isEmpty()
                        && addressed(lookup, client) == Site.DR;
        if (!needsBase(lookup, rules) && !hasTakenOver) {
            return rules.obstacle();
        }
        String next;
        if (rules.hasNewBase()) {
            next = ", which has just ended";
        } else if (rules.baseRuns()) {
            next = ", which is running";
        } else if (getsBaseUnasked(lookup, client, rules)) {
            next =
                    ", which starts by itself"
                            + rules.failedBase()
                                    .map(job ->
                                            ". The last attempt has failed; see: holdfast jobs "
                                                    + job.id())
                                    .orElse("");
        } else {
            next =
                    ". The newest one is of the client's other machine. Once this one has the right data: holdfast backup "
                            + client.view().name();
        }
        String why =
                rules.jobs().stream().limit(1).anyMatch(job -> hasOldKeys(lookup, job))
                        ? "The client has new keys. WAL is shipped again after a new base backup"
                        : rules.obstacle()
                                .filter(_ -> !hasTakenOver)
                                .orElse("It needs a new base backup");
        return Optional.of(why + next);
    }

    private @Nullable Double age(
            Optional<WalProgress> live,
            Function<WalProgress, Optional<Instant>> until,
            Optional<Instant> catalogued) {
        return live.flatMap(until)
                .or(() -> catalogued)
                .map(moment ->
                        Math.max(0, Duration.between(moment, clock.instant()).toMillis()) / 1e3)
                .orElse(null);
    }

    /** The servers whose WAL is not being shipped. Only the leader knows, once its jobs have reported. */
    public Stream<Fact> facts() {
        if (!leads.getAsBoolean() || clock.instant().minusSeconds(15).isBefore(leadsSince)) {
            return Stream.empty();
        }
        StateQueries lookup = StateQueries.in(log.state());
        return lookup.clients().stream()
                .flatMap(client ->
                        client.view().walSources().stream()
                                .map(source -> view(lookup, client, source))
                                .filter(wal -> wal.problem() != null)
                                .filter(wal ->
                                        wal.storedSeconds() == null
                                                || wal.storedSeconds() > LATE.toSeconds())
                                .map(wal -> stopped(client.view().name(), wal)));
    }

    private static Fact stopped(String client, ClientView.Wal wal) {
        return new Fact.Stated(
                new Need(
                        "wal-stopped",
                        "client " + client,
                        "The WAL of %s on client %s is not being shipped, and a slot keeps it on the database's disk up to max_slot_wal_keep_size: %s"
                                .formatted(wal.source(), client, wal.problem()),
                        "holdfast jobs --client " + client));
    }
}
