package io.holdfast.node.server;

import io.holdfast.common.OwnedThreads;
import io.holdfast.common.Retry;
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
import io.holdfast.node.stores.CatalogReplicator;
import io.holdfast.replication.raft.CommandRefusedException;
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
import io.holdfast.standard.Micros;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks of the active site's leader: running jobs, marking pieces protected, syncing catalogs, adding members and
 * monitoring replication. They run only while the site state machine allows it ({@link #enable}) and this node is the Raft leader.
 * Each has its own thread, so an unresponsive peer blocks no other task.
 */
public final class LeaderBackgroundTasks implements SiteDependencies.Services, RaftHostEventListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderBackgroundTasks.class);
    private static final Duration FAST_INTERVAL = Duration.ofMillis(100);
    private static final Duration SLOW_INTERVAL = Duration.ofMillis(500);

    /** How long in-sync catalogs go unchecked while the cluster state is unchanged. */
    private static final Duration CATALOG_RECHECK_INTERVAL = Duration.ofSeconds(2);

    /** How long a write may wait for the other site's acknowledgement. */
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(3);

    /** How long the other site may be silent while no write is pending. */
    private static final Duration MAX_PEER_SILENCE = SiteAckSender.IDLE_RESEND_INTERVAL.plusSeconds(1);

    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(30);

    private final OwnedThreads oneOffThreads = new OwnedThreads();
    private final String nodeId;
    private final Site site;
    private final RaftHost raft;
    private final RaftClusterStateStore stateStore;
    private final RaftMembershipManager membership;
    private final SiteSwitchSteps switchSteps;
    private final NodeSiteRpcHandler handler;
    private final JobRunner jobRunner;
    private final DrProtectionRecorder protectionRecorder;
    private final CatalogReplicator catalogReplicator;
    private final Supplier<Mbr> mbr;
    private final List<Resource> initialResources;
    private final InstantSource clock;
    private final List<Thread> threads = new ArrayList<>();
    private final IdleBackoff backoff;
    private final SiteAuthority authority;
    private final TopologyManager topology;
    private final Predicate<Duration> hasOverdueWrite;
    private final Supplier<List<LeaderTask>> tasks;
    private @Nullable Epoch allowedEpoch;
    private @Nullable SiteAckWaiter ackWaiter;
    private volatile long catalogSyncIndex = -1;
    private volatile long catalogSyncNanos;
    private boolean running;
    private volatile boolean ready;
    private volatile boolean closed;

    /**
     * @param hasOverdueWrite whether a write has waited longer than a limit; the other site then counts as late even if it is alive
     * @param tasks the tasks of the services, which are built after this
     */
    LeaderBackgroundTasks(
            CoreWiring core,
            JobWiring jobs,
            NodeSiteRpcHandler handler,
            TopologyManager topology,
            Predicate<Duration> hasOverdueWrite,
            Supplier<List<LeaderTask>> tasks)
            throws IOException {
        this.nodeId = core.config.node();
        this.site = core.site;
        this.raft = core.raft;
        this.stateStore = core.stateStore;
        this.switchSteps = core.switchSteps;
        this.clock = core.clock;
        this.backoff = core.backoff;
        this.authority = core.authority;
        this.mbr = core.mbrFile::current;
        this.initialResources = core.files.initialResources();
        this.membership = new RaftMembershipManager(site, raft, stateStore, core.peerMonitor, mbr);
        this.jobRunner = jobs.runner;
        this.protectionRecorder = jobs.protectionRecorder;
        this.catalogReplicator = jobs.catalogReplicator;
        this.handler = handler;
        this.topology = topology;
        this.hasOverdueWrite = hasOverdueWrite;
        this.tasks = tasks;
    }

    // Leadership

    /** Called by the site state machine when this site owns the epoch. */
    @Override
    public synchronized void enable(Epoch epoch) {
        allowedEpoch = epoch;
        if (!raft.isOpen(stateStore.lineage())) {
            if (epoch.n() == 1 && mbr.get().nodes(site).getFirst().id().equals(nodeId)) {
                oneOffThreads.start("bootstrap", () -> bootstrap(epoch));
            }
        } else if (raft.isLeader(stateStore.lineage())) {
            leaderReady(stateStore.lineage(), raft.term(stateStore.lineage()));
        }
    }

    /** Called by the site state machine when this site no longer owns the epoch. */
    @Override
    public synchronized void disable() {
        allowedEpoch = null;
        stopWork();
    }

    @Override
    public synchronized void leaderReady(UUID lineage, long term) {
        if (!lineage.equals(stateStore.lineage()) || closed) {
            return;
        }
        Epoch epoch = allowedEpoch;
        if (epoch == null) {
            if (mbr.get().nodes(Site.WITNESS).isEmpty()) {
                transferToActiveSite(lineage); // with a witness, the site state machine places the leader
            }
            return;
        }
        SiteAckWaiter old = ackWaiter;
        if (old != null && (!old.tracker().epoch().equals(epoch) || hasStaleMembers(old))) {
            old.close();
            ackWaiter = null;
        }
        if (ackWaiter == null) {
            SiteAckWaiter next = new SiteAckWaiter(newAckTracker(mbr.get(), site, nodeId, lineage, epoch));
            ackWaiter = next;
            handler.setAckWaiter(Optional.of(next));
            stateStore.setAckProgress(new SiteAckProgress(next, stateStore.appliedIndex()));
        }
        startWork();
    }

    /** An entry is protected once a quorum of each site has it; this leader counts towards its own site's. */
    static SiteAckTracker newAckTracker(Mbr mbr, Site site, String nodeId, UUID lineage, Epoch epoch) {
        Set<String> peers = nodeIds(mbr, site.peer());
        Set<String> own = nodeIds(mbr, site);
        int ownQuorum = own.size() / 2 + 1;
        own.remove(nodeId);
        return new SiteAckTracker(lineage, epoch, peers, peers.size() / 2 + 1, own, ownQuorum - 1);
    }

    static Set<String> nodeIds(Mbr mbr, Site of) {
        return mbr.nodes(of).stream().map(NodeAddress::id).collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public synchronized void notLeader(UUID lineage) {
        if (!lineage.equals(stateStore.lineage())) {
            return;
        }
        SiteAckWaiter old = ackWaiter;
        ackWaiter = null;
        handler.setAckWaiter(Optional.empty());
        stateStore.setAckProgress(SiteAckProgress.NOT_LEADER);
        if (old != null) {
            old.close();
        }
        stopWork();
    }

    /** Transfers leadership to the active site after a node of the passive site was elected. */
    private void transferToActiveSite(UUID lineage) {
        oneOffThreads.start("hand-home", () -> {
            ClusterState state = stateStore.state();
            Site active = state.epoch().site();
            if (state.isSeeded() && active != site) {
                switchSteps.transferLeadershipWhile(
                        () -> !closed
                                && raft.isLeader(lineage)
                                && stateStore.state().epoch().site() == active,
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
        if (running) {
            return;
        }
        running = true;
        LOG.info("Node {} leads site {} and begins its work", nodeId, site.word());
        threads.add(Thread.ofVirtual().name("leader-start").start(this::initialize));
        startLoop(LeaderTask.of("protector", FAST_INTERVAL, protectionRecorder::runOnce));
        startLoop(LeaderTask.of("catalog-pump", FAST_INTERVAL, this::syncCatalogs));
        startLoop(LeaderTask.of("adoption", SLOW_INTERVAL, this::syncMembership));
        startLoop(LeaderTask.of("storages", SLOW_INTERVAL, this::resolveDuplicateStorage));
        startLoop(LeaderTask.of("drain", Duration.ofSeconds(1), this::abortOrphanedDrain));
        tasks.get().forEach(this::startLoop);
    }

    private void initialize() {
        try {
            ensureSeeded();
            ensureSuspended();
            ready = true;
            jobRunner.start();
        } catch (InterruptedException e) {
            LOG.debug("stopped while starting");
        } catch (IOException | RuntimeException e) {
            LOG.error("Cannot finish initializing the cluster state", e);
        }
    }

    private void stopWork() {
        if (!running) {
            return;
        }
        running = false;
        ready = false;
        LOG.info("Node {} stops its work as leader", nodeId);
        jobRunner.stop();
        threads.forEach(Thread::interrupt);
        threads.clear();
    }

    private void startLoop(LeaderTask task) {
        Runnable round = task.factory().get();
        threads.add(Thread.ofVirtual().name(task.name()).start(() -> loop(task, round)));
    }

    private void loop(LeaderTask task, Runnable round) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                if (stateStore.state().isSeeded() && authority.mayCommand()) {
                    round.run();
                }
                backoff.sleep(task.period(), task.idlePeriod());
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException | OutOfMemoryError e) {
                // Running out of direct memory does not end the process.
                LOG.warn("{}: {}", task.name(), e.toString(), e);
                if (!Retry.trySleep(SLOW_INTERVAL)) {
                    return;
                }
            }
        }
    }

    // Bootstrap

    private void bootstrap(Epoch epoch) {
        long deadline = System.nanoTime() + BOOTSTRAP_TIMEOUT.toNanos();
        int own = mbr.get().nodes(site).size();
        while (!closed && !raft.isOpen(stateStore.lineage())) {
            boolean patient = System.nanoTime() < deadline;
            try {
                switchSteps.openLineage(stateStore.lineage(), epoch, patient ? own : own / 2 + 1);
                return;
            } catch (IOException e) {
                LOG.info("Waiting to create the initial Raft group: {}", e.getMessage());
            } catch (RuntimeException e) {
                LOG.error("Cannot create the initial Raft group", e);
            }
            if (!Retry.trySleep(SLOW_INTERVAL)) {
                return;
            }
        }
    }

    /** Writes the first epoch, the MBR and the resources from {@code init}. Idempotent. */
    private void ensureSeeded() throws IOException, InterruptedException {
        Epoch epoch = allowedEpoch;
        if (epoch == null || epoch.n() != 1) {
            return;
        }
        writeUntil(
                () -> stateStore.state().isSeeded(),
                () -> switchSteps.seedInitialState(
                        stateStore.lineage(), epoch, mbr.get(), initialResources, Micros.now(clock)));
    }

    /** One attempt to write the first state. */
    interface Seed {
        void write() throws IOException, CommandRefusedException;
    }

    static void writeUntil(BooleanSupplier isSeeded, Seed seed) throws IOException, InterruptedException {
        while (!isSeeded.getAsBoolean()) {
            try {
                seed.write();
            } catch (SubmitException | CommandRefusedException e) {
                // The seed of an earlier term may have replaced this one, or completed.
                LOG.info("Still writing the initial state: {}", e.getMessage());
                Thread.sleep(FAST_INTERVAL);
            }
        }
    }

    /**
     * Records which clients are suspended at this site. With a witness (P3) the lineage never changes, so no other step does
     * this.
     */
    private void ensureSuspended() throws InterruptedException {
        StateCommand.SetSuspended now = stateStore.queries().suspensionCommand(site);
        if (!stateStore.state().suspendedClients().equals(now.clients())) {
            stateStore.submitWhileLeading(now, UUID.randomUUID());
        }
    }

    // Membership

    /** Keeps the acknowledgement tracker and the Raft group in line with the MBR. */
    private void syncMembership() {
        synchronized (this) {
            SiteAckWaiter current = ackWaiter;
            if (current != null && hasStaleMembers(current)) {
                leaderReady(stateStore.lineage(), raft.term(stateStore.lineage()));
            }
        }
        topology.finishSiteRemoval();
        if (stateStore
                .state()
                .mbr()
                .filter(m -> m.revision() != mbr.get().revision())
                .isEmpty()) {
            membership.adoptReadyNodes();
        }
    }

    private boolean hasStaleMembers(SiteAckWaiter waiter) {
        return !waiter.tracker().peerMembers().equals(nodeIds(mbr.get(), site.peer()));
    }

    /**
     * If a node has acknowledged from two Raft storages, one of them is lost, and only a newer log entry shows which. Writes
     * such an entry in case the cluster is idle.
     */
    private void resolveDuplicateStorage() {
        SiteAckWaiter current;
        synchronized (this) {
            current = ackWaiter;
        }
        try {
            if (current != null
                    && stateStore.isLeader()
                    && current.tracker().needsNoOpEntry(raft.lastIndex(stateStore.lineage()))) {
                stateStore.submit(new StateCommand.AuditNote(
                        nodeId,
                        "asked which storage of a node is alive",
                        stateStore.lineage().toString()));
            }
        } catch (SubmitException.Unavailable | ApiException e) {
            LOG.info("Cannot determine a node's current Raft storage; will retry: {}", e.getMessage());
        }
    }

    // Switchover

    /** Aborts a drain whose node is gone or could not abort it. */
    private void abortOrphanedDrain() {
        Optional<PendingSwitchover> drain = stateStore.state().pendingSwitchover();
        if (drain.isPresent()
                && authority.role() != SiteRole.DRAINING
                && SwitchoverDrain.isStale(drain.get(), clock.instant())) {
            try {
                stateStore.submit(new StateCommand.SwitchAbort("who had prepared it did not end it"));
                LOG.warn("Rolled back an interrupted switchover: {}", drain.get());
            } catch (ApiException e) {
                LOG.info("An interrupted switchover was not rolled back: {}", e.getMessage());
            }
        }
    }

    @Override
    public String agentOf(JobRecord job) {
        return JobPlanner.agentOf(stateStore.queries(), job).toString();
    }

    @Override
    public void checkpoint(JobRecord job) throws RemoteException {
        jobRunner.checkpoint(job);
    }

    // Replication

    /**
     * Replicates rows between catalogs. Every row write is followed by a log entry, so without new entries, in-sync catalogs need
     * not be polled ten times a second.
     */
    private void syncCatalogs() {
        long index = stateStore.appliedIndex();
        long now = System.nanoTime();
        if (index != catalogSyncIndex || now - catalogSyncNanos > CATALOG_RECHECK_INTERVAL.toNanos()) {
            catalogSyncIndex = catalogReplicator.runOnce() ? index : -1;
            catalogSyncNanos = now;
        }
    }

    /** Notifies the site state machine when the other site acknowledges in time. */
    @Override
    public void checkReplication(SiteStateMachineDriver controller) {
        List<String> passive =
                mbr.get().nodes(site.peer()).stream().map(NodeAddress::id).toList();
        if (!hasOverdueWrite.test(ACK_TIMEOUT)
                && handler.countAckedWithin(passive, MAX_PEER_SILENCE) >= passive.size() / 2 + 1) {
            controller.post(new SiteEvent.PeerInTime());
        }
    }

    /** Commits the replication status, if this node is the leader. */
    @Override
    public void commitReplication(ReplicationState state) throws InterruptedException {
        while (!closed && !(stateStore.isLeader() && stateStore.state().isSeeded())) {
            if (raft.leader(stateStore.lineage())
                    .filter(id -> !id.equals(nodeId))
                    .isPresent()) {
                return;
            }
            Thread.sleep(FAST_INTERVAL);
        }
        stateStore.submitWhileLeading(
                new StateCommand.ReplStateChange(new ReplicationStatus(
                        ReplicationStatus.Mode.valueOf(state.name()),
                        Micros.now(clock),
                        Math.max(0, stateStore.protectedIndex()))),
                UUID.randomUUID());
    }

    /**
     * Waits until the other site has everything committed so far.
     *
     * @return false if this node closed or lost leadership first
     */
    @Override
    public boolean awaitCaughtUp() throws InterruptedException {
        long index = stateStore.appliedIndex();
        Set<UUID> pieces = stateStore.state().awaitedPieces().stream()
                .map(j -> j.id())
                .collect(Collectors.toCollection(TreeSet::new));
        while (!closed && stateStore.isLeader()) {
            boolean caughtUp = stateStore.protectedIndex() >= index
                    && stateStore.state().awaitedPieces().stream().noneMatch(j -> pieces.contains(j.id()));
            try {
                if (caughtUp && catalogReplicator.runOnce()) {
                    return true;
                }
            } catch (ApiException e) {
                LOG.debug("not in sync yet: {}", e.getMessage());
            }
            Thread.sleep(FAST_INTERVAL);
        }
        return false;
    }

    /** Whether the other site has all of the cluster state, chunks and catalog rows. */
    @Override
    public boolean isInSync() {
        long index = stateStore.appliedIndex();
        return stateStore.state().awaitedPieces().isEmpty()
                && catalogReplicator.runOnce()
                && stateStore.protectedIndex() >= index;
    }

    /** Whether the replication backlog is small enough for a switchover. */
    @Override
    public boolean isLagBounded() {
        return stateStore.state().awaitedPieces().size() <= 100;
    }

    @Override
    public void close() {
        closed = true;
        disable();
        oneOffThreads.close();
    }
}
