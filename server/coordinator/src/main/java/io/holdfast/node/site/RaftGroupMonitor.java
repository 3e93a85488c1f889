package io.holdfast.node.site;

import io.holdfast.common.OwnedThreads;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.raft.RaftMember;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this node's Raft group to the site state machine: its leader, its state, and whether it spans both sites and the
 * witness (P3). Polls every {@link #POLL_INTERVAL} and reports changes, so that even early Raft events are not missed. Changes
 * in this node's own leadership are reported immediately.
 *
 * <p>While this node leads a stretched group, a second thread confirms its majority every {@link #LEASE_INTERVAL}. The lease
 * counts from when the request was sent.
 */
public final class RaftGroupMonitor implements RaftHostEventListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftGroupMonitor.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration LEASE_INTERVAL = Duration.ofMillis(500);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(30);

    private final OwnedThreads threads = new OwnedThreads();
    private final RaftHost raft;
    private final RaftClusterStateStore stateStore;
    private final Supplier<Mbr> mbr;
    private final String nodeId;
    private final Supplier<SiteState> siteState;
    private final Consumer<SiteEvent> eventSink;
    private final LongConsumer leaseListener;
    private @Nullable UUID lineage;
    private @Nullable Boolean stretched;
    private @Nullable Boolean backupsProtected;
    private SiteEvent.@Nullable AutoFailover lastAutoFailover;
    private @Nullable String leader;
    private long term;
    private volatile boolean closed;

    /**
     * @param eventSink receives events for the site state machine
     * @param leaseListener receives the {@link System#nanoTime} at which a request was sent that a majority has confirmed
     */
    public RaftGroupMonitor(
            RaftHost raft,
            RaftClusterStateStore stateStore,
            Supplier<Mbr> mbr,
            String nodeId,
            Supplier<SiteState> siteState,
            Consumer<SiteEvent> eventSink,
            LongConsumer leaseListener) {
        this.raft = raft;
        this.stateStore = stateStore;
        this.mbr = mbr;
        this.nodeId = nodeId;
        this.siteState = siteState;
        this.eventSink = eventSink;
        this.leaseListener = leaseListener;
    }

    public void start(IdleBackoff backoff) {
        threads.start("group-watch", () -> loop(backoff, POLL_INTERVAL, this::poll));
        threads.start("lease", () -> loop(backoff, LEASE_INTERVAL, this::renewLease));
    }

    private void loop(IdleBackoff backoff, Duration interval, Runnable task) {
        backoff.repeat(
                interval,
                IDLE_INTERVAL,
                () -> closed,
                task,
                e -> LOG.debug("the group is just being opened or closed", e));
    }

    /** Whether there are voters at both sites and the witness, so that no site has a majority alone. */
    public static boolean isStretched(Mbr mbr, List<RaftMember> members) {
        Set<Site> places = EnumSet.noneOf(Site.class);
        members.stream()
                .filter(RaftMember::voter)
                .forEach(m -> mbr.siteOf(m.nodeId()).ifPresent(places::add));
        return places.size() == Site.values().length;
    }

    private void poll() {
        if (!isKnownAsStretched()) {
            // If the group was just stretched, the lease must be valid before the state machine
            // relies on it.
            renewLease();
        }
        try {
            raft.reopenIfDemoted(stateStore.lineage());
        } catch (IOException e) {
            LOG.error("This node has no vote any more, and does not listen yet", e);
        }
        reportGroupChanges();
    }

    private synchronized boolean isKnownAsStretched() {
        return Boolean.TRUE.equals(stretched);
    }

    private synchronized void reportGroupChanges() {
        UUID currentLineage = stateStore.lineage();
        if (!currentLineage.equals(lineage)) {
            lineage = currentLineage;
            leader = null;
            term = 0;
        }
        boolean open = raft.isOpen(currentLineage);
        boolean wide = open
                && siteState.get().config().profile().hasWitness()
                && isStretched(mbr.get(), raft.members(currentLineage));
        if (stretched == null || wide != stretched) {
            stretched = wide;
            eventSink.accept(new SiteEvent.GroupShape(wide));
        }
        if (raft.isLeader(currentLineage)) {
            SiteState machine = siteState.get();
            if (machine.config().profile().hasWitness() && !machine.group().isLeading()) {
                term = 0; // report again: the state machine reset its leader flag on joining this
                // lineage
            }
            reportLeading(raft.term(currentLineage));
        } else {
            reportFollowing(
                    raft.leader(currentLineage).filter(id -> !id.equals(nodeId)).orElse(""));
        }
        if (open) {
            reportStateChanges(currentLineage);
        }
    }

    private void reportStateChanges(UUID currentLineage) {
        ClusterState state = stateStore.state();
        if (!state.isSeeded() || state.epochs().isEmpty()) {
            return;
        }
        StateCommand.EpochChange newest = state.epochs().getLast().change();
        boolean inThis = newest.lineage().equals(currentLineage) && !isFirstOfLineage(state, newest);
        if (newest.epoch().compareTo(siteState.get().epoch()) > 0) {
            if (inThis) {
                eventSink.accept(new SiteEvent.EpochApplied(newest.epoch(), newest.coordinator()));
            } else {
                AppliedStateListener.endingSwitchover(currentLineage, state).ifPresent(eventSink);
            }
        }
        SiteEvent.AutoFailover setting = autoFailover(state);
        if (!setting.equals(lastAutoFailover)) {
            lastAutoFailover = setting;
            eventSink.accept(setting);
        }
        boolean safe = state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC
                && state.awaitedPieces().isEmpty();
        if (backupsProtected == null || safe != backupsProtected) {
            backupsProtected = safe;
            eventSink.accept(new SiteEvent.DataStanding(safe));
        }
    }

    static SiteEvent.AutoFailover autoFailover(ClusterState state) {
        return new SiteEvent.AutoFailover(state.autoFailover(), state.autoFailoverRequires());
    }

    /** Whether this change is the first of its lineage. Such a change is reported by the code that opened the lineage. */
    private static boolean isFirstOfLineage(ClusterState state, StateCommand.EpochChange change) {
        return state.epochs().stream()
                .map(EpochRecord::change)
                .noneMatch(c -> c.lineage().equals(change.lineage()) && !c.equals(change));
    }

    private void reportLeading(long newTerm) {
        if (newTerm != term) {
            term = newTerm;
            leader = nodeId;
            eventSink.accept(new SiteEvent.RaftLeading(newTerm));
        }
    }

    private void reportFollowing(String newLeader) {
        if (!newLeader.equals(leader)) {
            term = 0;
            leader = newLeader;
            eventSink.accept(new SiteEvent.RaftFollowing(newLeader));
        }
    }

    @Override
    public synchronized void leaderReady(UUID lineageId, long newTerm) {
        if (lineageId.equals(lineage)) {
            reportLeading(newTerm);
        }
    }

    @Override
    public synchronized void notLeader(UUID lineageId) {
        if (lineageId.equals(lineage)) {
            reportFollowing("");
        }
    }

    private void renewLease() {
        UUID lineageId = stateStore.lineage();
        if (!raft.isLeader(lineageId) || !isStretched(mbr.get(), raft.members(lineageId))) {
            return;
        }
        long currentTerm = raft.term(lineageId);
        long sent = System.nanoTime();
        if (raft.confirmLeadership(lineageId, currentTerm)) {
            leaseListener.accept(sent);
            eventSink.accept(new SiteEvent.RaftMajority(currentTerm, (System.nanoTime() - sent) / 1_000_000));
        }
    }

    @Override
    public void close() {
        closed = true;
        threads.close();
    }
}
