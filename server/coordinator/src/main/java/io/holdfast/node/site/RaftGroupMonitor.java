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
    private static final Duration ROUND = Duration.ofMillis(100);
    private static final Duration LEASE_ROUND = Duration.ofMillis(500);
    private static final Duration CALM = Duration.ofSeconds(30);

    private final OwnedThreads threads = new OwnedThreads();
    private final RaftHost raft;
    private final RaftClusterStateStore log;
    private final Supplier<Mbr> mbr;
    private final String self;
    private final Supplier<SiteState> known;
    private final Consumer<SiteEvent> machine;
    private final LongConsumer majorityAt;
    private @Nullable UUID lineage;
    private @Nullable Boolean stretched;
    private @Nullable Boolean backupsProtected;
    private SiteEvent.@Nullable AutoFailover automatic;
    private @Nullable String leader;
    private long term;
    private volatile boolean closed;

    /**
     * @param eventSink receives events for the site state machine
     * @param leaseListener receives the {@link System#nanoTime} at which a request was sent that a majority has confirmed
     */
    public RaftGroupMonitor(
            RaftHost raft,
            RaftClusterStateStore log,
            Supplier<Mbr> mbr,
            String self,
            Supplier<SiteState> known,
            Consumer<SiteEvent> machine,
            LongConsumer majorityAt) {
        this.raft = raft;
        this.log = log;
        this.mbr = mbr;
        this.self = self;
        this.known = known;
        this.machine = machine;
        this.majorityAt = majorityAt;
    }

    public void start(IdleBackoff backoff) {
        threads.start("group-watch", () -> loop(backoff, ROUND, this::round));
        threads.start("lease", () -> loop(backoff, LEASE_ROUND, this::confirm));
    }

    private void loop(IdleBackoff backoff, Duration pause, Runnable round) {
        while (!closed) {
            try {
                round.run();
                backoff.rest(pause, CALM);
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.debug("the group is just being opened or closed", e);
            }
        }
    }

    /** Whether there are voters at both sites and the witness, so that no site has a majority alone. */
    public static boolean isStretched(Mbr mbr, List<RaftMember> members) {
        Set<Site> places = EnumSet.noneOf(Site.class);
        members.stream()
                .filter(RaftMember::voter)
                .forEach(m -> mbr.siteOf(m.nodeId()).ifPresent(places::add));
        return places.size() == Site.values().length;
    }

    private void round() {
        if (!isKnownAsStretched()) {
            // If the group was just stretched, the lease must be valid before the state machine
            // relies on it.
            confirm();
        }
        try {
            raft.listenIfDemoted(log.lineage());
        } catch (IOException e) {
            LOG.error("This node has no vote any more, and does not listen yet", e);
        }
        look();
    }

    private synchronized boolean isKnownAsStretched() {
        return Boolean.TRUE.equals(stretched);
    }

    private synchronized void look() {
        UUID now = log.lineage();
        if (!now.equals(lineage)) {
            lineage = now;
            leader = null;
            term = 0;
        }
        boolean open = raft.isOpen(now);
        boolean wide =
                open
                        && known.get().config().profile().isP3()
                        && isStretched(mbr.get(), raft.members(now));
        if (stretched == null || wide != stretched) {
            stretched = wide;
            machine.accept(new SiteEvent.GroupShape(wide));
        }
        if (raft.isLeader(now)) {
            SiteState machine = known.get();
            if (machine.config().profile().isP3() && !machine.group().leading()) {
                term = 0; // report again: the state machine reset its leader flag on joining this lineage
            }
            leads(raft.term(now));
        } else {
            follows(raft.leader(now).filter(id -> !id.equals(self)).orElse(""));
        }
        if (open) {
            record(now);
        }
    }

    private void record(UUID now) {
        ClusterState state = log.state();
        if (!state.isSeeded() || state.epochs().isEmpty()) {
            return;
        }
        StateCommand.EpochChange newest = state.epochs().getLast().change();
        boolean inThis = newest.lineage().equals(now) && !openedBy(state, newest);
        if (newest.epoch().compareTo(known.get().epoch()) > 0) {
            if (inThis) {
                machine.accept(new SiteEvent.EpochApplied(newest.epoch(), newest.coordinator()));
            } else {
                AppliedStateListener.handedOver(now, state).ifPresent(machine);
            }
        }
        SiteEvent.AutoFailover says = autoFailover(state);
        if (!says.equals(automatic)) {
            automatic = says;
            machine.accept(says);
        }
        boolean safe =
                state.repl().mode() == ReplicationStatus.Mode.SYNC
                        && state.awaitedPieces().isEmpty();
        if (backupsProtected == null || safe != backupsProtected) {
            backupsProtected = safe;
            machine.accept(new SiteEvent.DataStanding(safe));
        }
    }

    static SiteEvent.AutoFailover autoFailover(ClusterState state) {
        return new SiteEvent.AutoFailover(state.autoFailover(), state.autoFailoverRequires());
    }

    /** Whether this change is the first of its lineage. Such a change is reported by the code that opened the lineage. */
    private static boolean openedBy(ClusterState state, StateCommand.EpochChange change) {
        return state.epochs().stream()
                .map(EpochRecord::change)
                .noneMatch(c -> c.lineage().equals(change.lineage()) && !c.equals(change));
    }

    private void leads(long now) {
        if (now != term) {
            term = now;
            leader = self;
            machine.accept(new SiteEvent.RaftLeading(now));
        }
    }

    private void follows(String now) {
        if (!now.equals(leader)) {
            term = 0;
            leader = now;
            machine.accept(new SiteEvent.RaftFollowing(now));
        }
    }

    @Override
    public synchronized void leaderReady(UUID of, long now) {
        if (of.equals(lineage)) {
            leads(now);
        }
    }

    @Override
    public synchronized void notLeader(UUID of) {
        if (of.equals(lineage)) {
            follows("");
        }
    }

    private void confirm() {
        UUID of = log.lineage();
        if (!raft.isLeader(of) || !isStretched(mbr.get(), raft.members(of))) {
            return;
        }
        long in = raft.term(of);
        long sent = System.nanoTime();
        if (raft.confirmLeadership(of, in)) {
            majorityAt.accept(sent);
            machine.accept(new SiteEvent.RaftMajority(in, (System.nanoTime() - sent) / 1_000_000));
        }
    }

    @Override
    public void close() {
        closed = true;
        threads.close();
    }
}
