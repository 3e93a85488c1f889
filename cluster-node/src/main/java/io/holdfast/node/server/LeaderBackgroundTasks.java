package io.holdfast.node.server;

import io.holdfast.common.OwnedThreads;
import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.SiteAckTracker;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.site.NodeSiteRpcHandler;
import io.holdfast.node.site.RaftMembershipManager;
import io.holdfast.node.site.SiteDependencies;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SiteSwitchSteps;
import io.holdfast.node.site.SwitchoverDrain;
import io.holdfast.node.site.TopologyManager;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.SiteAckProgress;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogReplicator;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.site.SiteAckWaiter;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.PendingSwitchover;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks of the active site's leader: running jobs, marking pieces protected, syncing catalogs, adding members and
 * monitoring replication. They run only while the site state machine allows it ({@link #allow}) and this node is the Raft leader.
 * Each has its own thread, so an unresponsive peer blocks no other task.
 */
public final class LeaderBackgroundTasks
        implements SiteDependencies.Services, RaftHostEventListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderBackgroundTasks.class);
    private static final Duration FAST = Duration.ofMillis(100);
    private static final Duration SLOW = Duration.ofMillis(500);

    /** How long in-sync catalogs go unchecked while the cluster state is unchanged. */
    private static final Duration QUIET = Duration.ofSeconds(2);

    /** How long a write may wait for the other site's acknowledgement. */
    private static final Duration IN_TIME = Duration.ofSeconds(3);

    /** How long the other site may be silent while no write is pending. */
    private static final Duration SILENT = SiteAckSender.SELDOM.plusSeconds(1);

    private static final Duration BOOTSTRAP_PATIENCE = Duration.ofSeconds(30);

    private final OwnedThreads oneOffs = new OwnedThreads();
    private final String self;
    private final Site site;
    private final RaftHost raft;
    private final RaftClusterStateStore log;
    private final RaftMembershipManager membership;
    private final SiteSwitchSteps actions;
    private final NodeSiteRpcHandler handler;
    private final JobRunner jobs;
    private final DrProtectionRecorder marker;
    private final CatalogReplicator pump;
    private final Supplier<Mbr> mbr;
    private final List<Resource> seed;
    private final InstantSource clock;
    private final List<Thread> threads = new ArrayList<>();
    private final IdleBackoff backoff;
    private final SiteAuthority authority;
    private final TopologyManager roster;
    private final Predicate<Duration> overdue;
    private final Supplier<List<LeaderTask>> tasks;
    private @Nullable Epoch allowed;
    private @Nullable SiteAckWaiter protection;
    private volatile long levelIndex = -1;
    private volatile long levelNanos;
    private boolean working;
    private volatile boolean ready;
    private volatile boolean closed;

    /**
     * @param overdue whether a write has waited longer than a limit; the other site then counts as late even if it is alive
     * @param tasks the tasks of the services, which are built after this
     */
    LeaderBackgroundTasks(
            CoreWiring core,
            JobWiring jobs,
            NodeSiteRpcHandler handler,
            TopologyManager roster,
            Predicate<Duration> overdue,
            Supplier<List<LeaderTask>> tasks)
            throws IOException {
        this.self = core.config.node();
        this.site = core.site;
        this.raft = core.raft;
        this.log = core.log;
        this.actions = core.actions;
        this.clock = core.clock;
        this.backoff = core.backoff;
        this.authority = core.authority;
        this.mbr = core.mbrFile::current;
        this.seed = core.files.seed();
        this.membership = new RaftMembershipManager(site, raft, log, core.watch, mbr);
        this.jobs = jobs.runner;
        this.marker = jobs.marker;
        this.pump = jobs.catalogs;
        this.handler = handler;
        this.roster = roster;
        this.overdue = overdue;
        this.tasks = tasks;
    }

    // Leadership

    /** Called by the site state machine when this site owns the epoch. */
    @Override
    public synchronized void allow(Epoch epoch) {
        allowed = epoch;
        if (!raft.isOpen(log.lineage())) {
            if (epoch.n() == 1 && mbr.get().nodes(site).getFirst().id().equals(self)) {
                oneOffs.start("bootstrap", () -> bootstrap(epoch));
            }
        } else if (raft.isLeader(log.lineage())) {
            leaderReady(log.lineage(), raft.term(log.lineage()));
        }
    }

    /** Called by the site state machine when this site no longer owns the epoch. */
    @Override
    public synchronized void forbid() {
        allowed = null;
        stopWork();
    }

    @Override
    public synchronized void leaderReady(UUID lineage, long term) {
        if (!lineage.equals(log.lineage()) || closed) {
            return;
        }
        Epoch epoch = allowed;
        if (epoch == null) {
            if (mbr.get().nodes(Site.WITNESS).isEmpty()) {
                handLeadershipHome(lineage); // with a witness, the site state machine places the leader
            }
            return;
        }
        SiteAckWaiter old = protection;
        if (old != null && (!old.book().epoch().equals(epoch) || isOfOtherSites(old))) {
            old.close();
            protection = null;
        }
        if (protection == null) {
            SiteAckWaiter next = new SiteAckWaiter(book(mbr.get(), site, self, lineage, epoch));
            protection = next;
            handler.watch(Optional.of(next));
            log.acknowledged(new SiteAckProgress(next, log.appliedIndex()));
        }
        startWork();
    }

    /** An entry is protected once a quorum of each site has it; this leader counts towards its own site's. */
    static SiteAckTracker book(Mbr mbr, Site site, String self, UUID lineage, Epoch epoch) {
        Set<String> peers = ids(mbr, site.peer());
        Set<String> own = ids(mbr, site);
        int ownQuorum = own.size() / 2 + 1;
        own.remove(self);
        return new SiteAckTracker(lineage, epoch, peers, peers.size() / 2 + 1, own, ownQuorum - 1);
    }

    private static Set<String> ids(Mbr mbr, Site of) {
        return mbr.nodes(of).stream()
                .map(NodeAddress::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public synchronized void notLeader(UUID lineage) {
        if (!lineage.equals(log.lineage())) {
            return;
        }
        SiteAckWaiter old = protection;
        protection = null;
        handler.watch(Optional.empty());
        log.acknowledged(SiteAckProgress.NOTHING);
        if (old != null) {
            old.close();
        }
        stopWork();
    }

    /** Transfers leadership to the active site after a node of the passive site was elected. */
    private void handLeadershipHome(UUID lineage) {
        oneOffs.start(
                "hand-home",
                () -> {
                    ClusterState state = log.state();
                    Site active = state.epoch().site();
                    if (state.isSeeded() && active != site) {
                        actions.preferWhile(
                                () ->
                                        !closed
                                                && raft.isLeader(lineage)
                                                && log.state().epoch().site() == active,
                                () -> lineage,
                                active);
                    }
                });
    }

    /** Whether this node leads the active site with a complete cluster state, and so may serve requests. */
    @Override
    public boolean isReady() {
        return ready;
    }

    private void startWork() {
        if (working) {
            return;
        }
        working = true;
        LOG.info("Node {} leads site {} and begins its work", self, site.word());
        threads.add(
                Thread.ofVirtual()
                        .name("leader-start")
                        .start(() -> {
                            try {
                                ensureSeeded();
                                ensureSuspended();
                                ready = true;
                                jobs.start();
                            } catch (InterruptedException e) {
                                LOG.debug("stopped while starting");
                            } catch (IOException | RuntimeException e) {
                                LOG.error("Cannot finish initializing the cluster state", e);
                            }
                        }));
        loop(LeaderTask.of("protector", FAST, marker::round));
        loop(LeaderTask.of("catalog-pump", FAST, this::levelCatalogs));
        loop(LeaderTask.of("adoption", SLOW, this::followSites));
        loop(LeaderTask.of("storages", SLOW, this::tellStoragesApart));
        loop(LeaderTask.of("drain", Duration.ofSeconds(1), this::takeBackDrain));
        tasks.get().forEach(this::loop);
    }

    private void stopWork() {
        if (!working) {
            return;
        }
        working = false;
        ready = false;
        LOG.info("Node {} stops its work as leader", self);
        jobs.stop();
        threads.forEach(Thread::interrupt);
        threads.clear();
    }

    private void loop(LeaderTask task) {
        Runnable round = task.factory().get();
        threads.add(
                Thread.ofVirtual()
                        .name(task.name())
                        .start(() -> {
                            while (!Thread.currentThread().isInterrupted()) {
                                try {
                                    if (log.state().isSeeded() && authority.mayCommand()) {
                                        round.run();
                                    }
                                    backoff.rest(task.period(), task.idlePeriod());
                                } catch (InterruptedException e) {
                                    return;
                                } catch (RuntimeException | OutOfMemoryError e) {
                                    // Running out of direct memory does not end the process.
                                    LOG.warn("{}: {}", task.name(), e.toString(), e);
                                    if (!sleepQuietly(SLOW)) {
                                        return;
                                    }
                                }
                            }
                        }));
    }

    private static boolean sleepQuietly(Duration time) {
        try {
            Thread.sleep(time);
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    // Bootstrap

    private void bootstrap(Epoch epoch) {
        long patience = System.nanoTime() + BOOTSTRAP_PATIENCE.toNanos();
        int own = mbr.get().nodes(site).size();
        while (!closed && !raft.isOpen(log.lineage())) {
            boolean patient = System.nanoTime() < patience;
            try {
                actions.openLineage(log.lineage(), epoch, patient ? own : own / 2 + 1);
                return;
            } catch (IOException e) {
                LOG.info("Waiting to create the initial Raft group: {}", e.getMessage());
            } catch (RuntimeException e) {
                LOG.error("Cannot create the initial Raft group", e);
            }
            if (!sleepQuietly(SLOW)) {
                return;
            }
        }
    }

    /** Writes the first epoch, the MBR and the resources from {@code init}. Idempotent. */
    private void ensureSeeded() throws IOException, InterruptedException {
        Epoch epoch = allowed;
        if (epoch == null || epoch.n() != 1) {
            return;
        }
        while (!log.state().isSeeded()) {
            try {
                actions.plant(
                        log.lineage(),
                        epoch,
                        mbr.get(),
                        seed,
                        ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant()));
            } catch (SubmitException e) {
                LOG.info("Still writing the initial state: {}", e.getMessage());
                Thread.sleep(FAST);
            }
        }
    }

    /**
     * Records which clients are suspended at this site. With a witness (P3) the lineage never changes, so no other step does
     * this.
     */
    private void ensureSuspended() throws InterruptedException {
        StateCommand.SetSuspended now = StateQueries.in(log.state()).suspensions(site);
        if (!log.state().suspended().equals(now.clients())) {
            log.submitWhileLeading(now, UUID.randomUUID());
        }
    }

    // Membership

    /** Keeps the acknowledgement tracker and the Raft group in line with the MBR. */
    private void followSites() {
        synchronized (this) {
            SiteAckWaiter current = protection;
            if (current != null && isOfOtherSites(current)) {
                leaderReady(log.lineage(), raft.term(log.lineage()));
            }
        }
        roster.finishRemoval();
        if (log.state().mbr().filter(m -> m.revision() != mbr.get().revision()).isEmpty()) {
            membership.adopt();
        }
    }

    private boolean isOfOtherSites(SiteAckWaiter watch) {
        return !watch.book().otherSite().equals(ids(mbr.get(), site.peer()));
    }

    /**
     * If a node has acknowledged from two Raft storages, one of them is lost, and only a newer log entry shows which. Writes
     * such an entry in case the cluster is idle.
     */
    private void tellStoragesApart() {
        SiteAckWaiter current;
        synchronized (this) {
            current = protection;
        }
        try {
            if (current != null
                    && log.leads()
                    && current.book().waitsForEntry(raft.lastIndex(log.lineage()))) {
                log.submit(
                        new StateCommand.AuditNote(
                                self,
                                "asked which storage of a node is alive",
                                log.lineage().toString()));
            }
        } catch (SubmitException.Unavailable | ApiException e) {
            LOG.info("Cannot determine a node's current Raft storage; will retry: {}", e.getMessage());
        }
    }

    // Switchover

    /** Aborts a drain whose node is gone or could not abort it. */
    private void takeBackDrain() {
        Optional<PendingSwitchover> drain = log.state().draining();
        if (drain.isPresent()
                && authority.role() != SiteRole.DRAINING
                && SwitchoverDrain.isLeftBehind(drain.get(), clock.instant())) {
            try {
                log.submit(new StateCommand.SwitchAbort("who had prepared it did not end it"));
                LOG.warn("Rolled back an interrupted switchover: {}", drain.get());
            } catch (ApiException e) {
                LOG.info("An interrupted switchover was not rolled back: {}", e.getMessage());
            }
        }
    }

    @Override
    public String agentOf(JobRecord job) {
        return JobPlanner.agentOf(StateQueries.in(log.state()), job).toString();
    }

    @Override
    public void checkpoint(JobRecord job) throws RemoteException {
        jobs.checkpoint(job);
    }

    // Replication

    /**
     * Replicates rows between catalogs. Every row write is followed by a log entry, so without new entries, in-sync catalogs need
     * not be polled ten times a second.
     */
    private void levelCatalogs() {
        long index = log.appliedIndex();
        long now = System.nanoTime();
        if (index != levelIndex || now - levelNanos > QUIET.toNanos()) {
            levelIndex = pump.round() ? index : -1;
            levelNanos = now;
        }
    }

    /** Notifies the site state machine when the other site acknowledges in time. */
    @Override
    public void watchReplication(SiteStateMachineDriver controller) {
        List<String> passive = mbr.get().nodes(site.peer()).stream().map(NodeAddress::id).toList();
        if (!overdue.test(IN_TIME)
                && handler.heardWithin(passive, SILENT) >= passive.size() / 2 + 1) {
            controller.post(new SiteEvent.PeerInTime());
        }
    }

    /** Commits the replication status, if this node is the leader. */
    @Override
    public void commitReplication(ReplicationState state) throws InterruptedException {
        while (!closed && !(log.leads() && log.state().isSeeded())) {
            if (raft.leader(log.lineage()).filter(id -> !id.equals(self)).isPresent()) {
                return;
            }
            Thread.sleep(FAST);
        }
        log.submitWhileLeading(
                new StateCommand.ReplStateChange(
                        new ReplicationStatus(
                                ReplicationStatus.Mode.valueOf(state.name()),
                                ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant()),
                                Math.max(0, log.protectedIndex()))),
                UUID.randomUUID());
    }

    /**
     * Waits until the other site has everything committed so far.
     *
     * @return false if this node closed or lost leadership first
     */
    @Override
    public boolean awaitCaughtUp() throws InterruptedException {
        long index = log.appliedIndex();
        Set<UUID> pieces =
                log.state().awaitedPieces().stream()
                        .map(j -> j.id())
                        .collect(Collectors.toCollection(TreeSet::new));
        while (!closed && log.leads()) {
            boolean caughtUp =
                    log.protectedIndex() >= index
                            && log.state().awaitedPieces().stream()
                                    .noneMatch(j -> pieces.contains(j.id()));
            try {
                if (caughtUp && pump.round()) {
                    return true;
                }
            } catch (ApiException e) {
                LOG.debug("not in sync yet: {}", e.getMessage());
            }
            Thread.sleep(FAST);
        }
        return false;
    }

    /** Whether the other site has all of the cluster state, chunks and catalog rows. */
    @Override
    public boolean isLevel() {
        long index = log.appliedIndex();
        return log.state().awaitedPieces().isEmpty()
                && pump.round()
                && log.protectedIndex() >= index;
    }

    /** Whether the replication backlog is small enough for a switchover. */
    @Override
    public boolean lagBounded() {
        return log.state().awaitedPieces().size() <= 100;
    }

    @Override
    public void close() {
        closed = true;
        forbid();
        oneOffs.close();
    }
}
