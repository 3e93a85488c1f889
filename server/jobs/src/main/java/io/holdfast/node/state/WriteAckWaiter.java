package io.holdfast.node.state;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.WriteAckRules;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RpoAtRisk;
import io.holdfast.node.api.Saved;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationStatus;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Waits until an operator's write is PROTECTED, or {@link WriteAckRules} gives another answer, and counts the outcomes. Thread-safe.
 */
public final class WriteAckWaiter {
    /** How often to check for events that no acknowledgement signals: lost leadership, or a committed change to ASYNC. */
    private static final long POLL_INTERVAL_MILLIS = 10;

    /** A few Raft heartbeats, since the passive site learns of a commit with the next one. */
    private static final long SETTLE_MILLIS = 600;

    /** Added to the degrade timeout, to leave time for committing the change to ASYNC. */
    private static final Duration DEGRADE_MARGIN = Duration.ofSeconds(10);

    /** Shorter than the REST caller's timeout. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(25);

    /** The outcome of a write, for metrics. */
    public enum Outcome {
        PROTECTED,
        UNPROTECTED,
        UNKNOWN,
        REFUSED
    }

    /** The waiter's view of the leader. */
    public interface Leader {
        /** Newest index that a quorum of each site has acknowledged in this lineage; -1 for none. */
        long protectedIndex();

        /** Newest entry applied here. */
        long appliedIndex();

        /** Returns this node's leadership status in a lineage. */
        WriteAckRules.Lead leadership(UUID lineage);

        ReplicationState replication();

        ClusterState state();

        long nowMicros();

        /** A monotonic clock. */
        long nanoTime();

        /** Returns once {@link #protectedIndex} has reached an index, or after this time. */
        void await(long index, long millis) throws InterruptedException;
    }

    private final Leader leader;
    private final WriteAckRules.Limits limits;
    private final Set<Waiting> pendingWrites = ConcurrentHashMap.newKeySet();
    private final Map<Outcome, LongAdder> counts = new EnumMap<>(Outcome.class);

    /** A write in progress, compared by identity. */
    private static final class Waiting {
        final long sinceNanos;

        Waiting(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    /** The oldest write that was answered UNPROTECTED and has not been acknowledged since. */
    private @Nullable UnprotectedWrite oldestUnprotected;

    private record UnprotectedWrite(UUID lineage, long index, long micros) {}

    public WriteAckWaiter(Leader leader, Duration degradeTimeout) {
        this.leader = leader;
        Duration limit = degradeTimeout.plus(DEGRADE_MARGIN);
        this.limits = new WriteAckRules.Limits(
                WriteAckRules.SYNC_MILLIS, (limit.compareTo(MAX_WAIT) < 0 ? limit : MAX_WAIT).toMillis());
        for (Outcome outcome : Outcome.values()) {
            counts.put(outcome, new LongAdder());
        }
    }

    /** Returns how many writes have had this outcome since the process started. */
    public long count(Outcome outcome) {
        return Objects.requireNonNull(counts.get(outcome)).sum();
    }

    /** Whether replication is asynchronous, so that no acknowledgement can be expected. */
    public boolean isOtherSiteAway() {
        return switch (leader.replication()) {
            case ASYNC, ASYNC_WAIT -> true;
            case SYNC, CATCHUP -> false;
        };
    }

    /** Whether any write has waited longer than the threshold for the other site. */
    public boolean hasOverdueWrite(Duration threshold) {
        long now = leader.nanoTime();
        return pendingWrites.stream().anyMatch(w -> now - w.sinceNanos > threshold.toNanos());
    }

    /**
     * Refuses a write that cannot become PROTECTED now, if the ack policy requires that.
     *
     * @param subject names the write in the error message
     */
    public void checkAckPolicy(String subject) {
        ClusterState state = leader.state();
        if (state.effectiveAckPolicy() == AckPolicy.PROTECTION && isOtherSiteAway()) {
            addCount(Outcome.REFUSED, 1);
            throw ApiErrors.refusedIn(
                    state.epoch(),
                    null,
                    "Refused %s: the cluster's ack policy is protection, and site %s has acknowledged nothing since %s (replication is %s)"
                            .formatted(
                                    subject,
                                    state.epoch().site().peer().word(),
                                    Moment.of(state.replicationStatus().sinceMicros())
                                            .iso(),
                                    leader.replication()),
                    "Bring it back (holdfast status), or continue alone: holdfast ack-policy availability");
        }
    }

    private void addCount(Outcome outcome, long delta) {
        Objects.requireNonNull(counts.get(outcome)).add(delta);
    }

    /**
     * Waits until a write's protection level is known.
     *
     * @param policyApplies whether the ack policy applies; false for writes that handle the loss of a site
     * @throws ApiException UNKNOWN if the write may be lost, and the policy forbids acknowledging it
     */
    public <T> Saved<T> awaitAck(UUID lineage, long index, boolean policyApplies, T result) {
        Waiting ticket = new Waiting(leader.nanoTime());
        pendingWrites.add(ticket);
        long began = leader.nowMicros();
        try {
            while (true) {
                long waitedMillis = (leader.nanoTime() - ticket.sinceNanos) / 1_000_000;
                WriteAckRules.Lead lead = leader.leadership(lineage);
                boolean isLeader = lead != WriteAckRules.Lead.LOST;
                AckPolicy policy = policyApplies ? leader.state().effectiveAckPolicy() : AckPolicy.AVAILABILITY;
                WriteAckRules answer = WriteAckRules.decide(
                        isLeader
                                && leader.protectedIndex() >= index
                                && !leader.state().hasOneSite(),
                        lead,
                        leader.replication(),
                        policy,
                        waitedMillis,
                        limits);
                switch (answer) {
                    case WAIT -> leader.await(index, POLL_INTERVAL_MILLIS);
                    case PROTECTED -> {
                        addCount(Outcome.PROTECTED, 1);
                        return toSaved(Level.PROTECTED, lineage, index, result);
                    }
                    case UNPROTECTED -> {
                        addCount(Outcome.UNPROTECTED, 1);
                        recordUnprotected(lineage, index, began);
                        return toSaved(Level.UNPROTECTED, lineage, index, result);
                    }
                    case UNKNOWN -> throw unknownOutcome(isLeader, waitedMillis);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unknownOutcome(true, 0);
        } finally {
            pendingWrites.remove(ticket);
        }
    }

    private <T> Saved<T> toSaved(Level level, UUID lineage, long index, T result) {
        ClusterState state = leader.state();
        return new Saved<>(
                level, level == Level.PROTECTED ? null : atRisk(), state.epoch().toString(), lineage, index, result);
    }

    private synchronized void recordUnprotected(UUID lineage, long index, long micros) {
        UnprotectedWrite known = oldestUnprotected;
        if (known == null || !known.lineage().equals(lineage) || known.index() > index) {
            oldestUnprotected = new UnprotectedWrite(lineage, index, micros);
        }
    }

    /** Returns the time of the oldest write that is still unprotected, but at most {@code defaultMicros}. */
    private synchronized long unprotectedSinceMicros(long defaultMicros) {
        UnprotectedWrite known = oldestUnprotected;
        if (known == null) {
            return defaultMicros;
        }
        if (leader.leadership(known.lineage()) == WriteAckRules.Lead.LOST || leader.protectedIndex() >= known.index()) {
            oldestUnprotected = null;
            return defaultMicros;
        }
        return Math.min(defaultMicros, known.micros());
    }

    private ApiException unknownOutcome(boolean isLeader, long waitedMillis) {
        addCount(Outcome.UNKNOWN, 1);
        ClusterState state = leader.state();
        String caveat = isLeader
                ? ", but site %s has not acknowledged it in %s ms (replication is %s, ack policy %s)"
                        .formatted(
                                state.epoch().site().peer().word(),
                                waitedMillis,
                                leader.replication(),
                                state.ackPolicy().word())
                : ", but this node is no longer the leader: it is unknown whether it is PROTECTED";
        return new ApiException(
                ApiException.Kind.UNKNOWN,
                "Saved at this site" + caveat,
                "It may be lost with the active site. Check the result before you repeat it; see: holdfast status",
                state.epoch().toString(),
                null,
                null);
    }

    /** Returns what would be lost if the active site failed now. */
    public RpoAtRisk atRisk() {
        return atRisk(leader.appliedIndex());
    }

    /** Like {@link #atRisk()}, but in SYNC first waits briefly for entries in flight. */
    public RpoAtRisk atRiskAfterSettling() {
        long applied = leader.appliedIndex();
        try {
            for (long waitedMillis = 0;
                    waitedMillis < SETTLE_MILLIS
                            && leader.replication() == ReplicationState.SYNC
                            && leader.protectedIndex() < applied;
                    waitedMillis += POLL_INTERVAL_MILLIS) {
                leader.await(applied, POLL_INTERVAL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return atRisk(applied);
    }

    private RpoAtRisk atRisk(long applied) {
        RpoAtRisk risk = atRisk(leader.state(), leader.protectedIndex(), applied, leader.nowMicros());
        return new RpoAtRisk(Moment.of(unprotectedSinceMicros(risk.since().micros())), risk.changes(), risk.bytes());
    }

    /** Computes the {@link RpoAtRisk} of a cluster state. Pure. */
    public static RpoAtRisk atRisk(ClusterState state, long protectedIndex, long applied, long nowMicros) {
        ReplicationStatus repl = state.replicationStatus();
        long since =
                repl.mode() == ReplicationStatus.Mode.SYNC || repl.sinceMicros() == 0 ? nowMicros : repl.sinceMicros();
        long bytes = 0;
        for (JobRecord job : state.unprotectedPieces()) {
            // A recovered backup has the time of its data, which may be long before it became unprotected.
            since = job.recovered() ? since : Math.min(since, job.endedMicros());
            bytes += job.totals().bytesStored();
        }
        long there = Math.max(protectedIndex, repl.lastProtectedIndex());
        return new RpoAtRisk(Moment.of(since), Math.max(0, applied - there), bytes);
    }
}
