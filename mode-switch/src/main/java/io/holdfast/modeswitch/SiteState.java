package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state of a member's site state machine. Only {@code role}, {@code epoch}, {@code lineage}, {@code promise} and {@code
 * promisedTo} are persisted, through effects; the rest is lost in a crash.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param epoch the newest epoch of the member's lineage
 * @param lineage the epoch that opened that lineage; in P2, {@code epoch} itself
 * @param promise the highest epoch that it has joined or sealed for
 * @param promisedTo the candidate that got the promise; empty for none
 * @param highestSeen the highest epoch or promise that it has heard of, never below {@code promise}
 * @param round identifies this process start
 * @param confirmations the members of both sites that confirmed in this round
 * @param attempt the promotion or switchover in progress
 * @param replication the state of replication to the peer, while ACTIVE or DRAINING
 * @param caughtUp whether CATCHUP has passed its barrier
 * @param silentMillis how long the peer has not answered in time
 * @param waitMillis how long the attempt has lasted, or CATCHUP has been caught up
 * @param group the Raft group, in P3
 */
public record SiteState(
        SiteStateMachineConfig config,
        SiteRole role,
        Epoch epoch,
        Epoch lineage,
        Epoch promise,
        String promisedTo,
        Epoch highestSeen,
        long round,
        Set<String> confirmations,
        Optional<Attempt> attempt,
        ReplicationState replication,
        boolean caughtUp,
        long silentMillis,
        long waitMillis,
        RaftGroupView group) {
    public SiteState {
        confirmations = sortedCopy(confirmations);
    }

    /** A copy that iterates in the same order everywhere. */
    private static Set<String> sortedCopy(Set<String> set) {
        return set.isEmpty() ? Set.of() : Collections.unmodifiableSet(new TreeSet<>(set));
    }

    /**
     * An epoch change in progress.
     *
     * @param epoch the new epoch
     * @param coordinator the member that promotes the new site
     * @param promises the members of this site whose promise is durable
     * @param logs in stage TAILS, after too few logs were read: the members that supplied one
     */
    public record Attempt(
            Epoch epoch,
            EpochChangeKind kind,
            String coordinator,
            Set<String> promises,
            Stage stage,
            Optional<Set<String>> logs) {
        public Attempt {
            promises = sortedCopy(promises);
            logs = logs.map(SiteState::sortedCopy);
        }

        Attempt(Epoch epoch, EpochChangeKind kind, String coordinator, Stage stage) {
            this(epoch, kind, coordinator, Set.of(), stage, Optional.empty());
        }

        Attempt withStage(Stage next) {
            return new Attempt(epoch, kind, coordinator, promises, next, Optional.empty());
        }

        Attempt withPromise(String member) {
            Set<String> more = new TreeSet<>(promises);
            more.add(member);
            return new Attempt(epoch, kind, coordinator, more, stage, logs);
        }

        Attempt withLogsRead(Set<String> members) {
            return new Attempt(epoch, kind, coordinator, promises, stage, Optional.of(members));
        }
    }

    /**
     * The stages of an attempt. A fork passes through SEALING and PROMOTING, a takeover in the same lineage (P3) through
     * STANDBY and PROMOTING, and a switchover through DRAINING.
     */
    public enum Stage {
        /** Collects promises of own members (SEALING). */
        PROMISES,
        /** Reads tails (PROMOTING). */
        TAILS,
        /** Opens the lineage (PROMOTING). */
        LINEAGE,
        /** Commits the EpochChange (PROMOTING). */
        COMMIT,
        /** Asks the witness (STANDBY). */
        WITNESS,
        /** Waits until the old leader's lease is over (PROMOTING). */
        LEASE,
        /** Commits the EpochChange in the same lineage (PROMOTING). */
        TAKEOVER,
        /** Running jobs end (DRAINING). */
        JOBS,
        /** The other site is catching up (DRAINING). */
        BARRIER,
        /** Own members promise; from here on there is no way back (DRAINING). */
        SEAL,
        /** Commits the EpochChange (DRAINING). */
        HANDOVER
    }

    /** Returns the initial state, before the persisted role and promise are read. */
    public static SiteState booting(SiteStateMachineConfig config) {
        Epoch none = new Epoch(0, Site.LOCAL);
        return new SiteState(
                config,
                SiteRole.BOOT,
                none,
                none,
                none,
                "",
                none,
                0,
                Set.of(),
                Optional.empty(),
                ReplicationState.ASYNC,
                false,
                0,
                0,
                config.profile().hasWitness() ? RaftGroupView.UNKNOWN : RaftGroupView.NONE);
    }

    /**
     * Whether this member may command agents and stores. In P3 only while its lease lasts: a shell
     * that has not ticked for {@link RaftGroupView#leaseLeftMillis} must not command any more.
     */
    public boolean mayCommand() {
        boolean commands = role == SiteRole.ACTIVE
                || (role == SiteRole.DRAINING
                        && attempt.map(Attempt::stage)
                                .filter(s -> s == Stage.SEAL || s == Stage.HANDOVER)
                                .isEmpty());
        return commands && (!group.stretched() || group.leaseLeftMillis() > 0);
    }

    /** Whether writes may be acknowledged although the other site does not have them. */
    public boolean mayAckUnprotected() {
        return mayCommand() && (replication == ReplicationState.ASYNC || replication == ReplicationState.CATCHUP);
    }

    /** The state as a map for screens and logs. */
    public Map<String, String> describe() {
        Map<String, String> out = new TreeMap<>();
        out.put("role", role.name());
        out.put("epoch", epoch.toString());
        out.put("promise", promise.toString());
        out.put("seen", highestSeen.toString());
        out.put("replication", replication.name());
        if (config.profile().hasWitness()) {
            out.put("lineage", lineage.toString());
            out.put("group", group.stretched() ? "stretched" : "own site only");
            out.put("leader", group.isLeading() ? config.self() : group.leader());
            out.put("leaseMillis", Long.toString(group.leaseLeftMillis()));
        }
        attempt.ifPresent(a -> out.put("attempt", a.epoch() + " " + a.kind() + " " + a.stage()));
        return out;
    }
}
