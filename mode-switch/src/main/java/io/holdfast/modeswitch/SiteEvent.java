package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import java.util.List;
import java.util.Set;

/** An input to a member's site state machine (mode-switch/DESIGN.md). */
public sealed interface SiteEvent {
    /**
     * The persisted state at startup; always the first event.
     *
     * @param role durable role: ACTIVE, STANDBY, SEALING, FENCED or WITNESS ({@code init} wrote ACTIVE at
     *     local)
     * @param epoch epoch of that role: the newest of the lineage that this member belongs to
     * @param lineage epoch at which that lineage was opened: in P2 {@code epoch} itself
     * @param promise durable promise, at least {@code epoch}
     * @param promisedTo member id to which the promise was given; empty text for none
     * @param round a number that no earlier start of this process used; answers carry it
     */
    record Booted(SiteRole role, Epoch epoch, Epoch lineage, Epoch promise, String promisedTo, long round)
            implements SiteEvent {
        /** For P2, where each epoch has its own lineage. */
        public Booted(SiteRole role, Epoch epoch, Epoch promise, String promisedTo, long round) {
            this(role, epoch, epoch, promise, promisedTo, round);
        }
    }

    /** Another member asks for this member's promise, role and epoch. */
    record ConfirmAsked(String member, long round) implements SiteEvent {}

    /**
     * A member's report on itself. It counts as a sign of life, so it must come from the answer to a request made just now.
     *
     * @param epoch the epoch of its role
     * @param lineage the epoch that opened its lineage; in P2, {@code epoch} itself
     * @param round the round of the confirmation request that it answers; 0 for none
     */
    record PeerReport(String member, Epoch promise, SiteRole role, Epoch epoch, Epoch lineage, long round)
            implements SiteEvent {}

    /**
     * The operator requests a failover to this site.
     *
     * @param force whether to proceed even though the other site answers or may be active
     * @param sights the current answers of the other site's members; empty if none answered
     */
    record OperatorFailover(boolean force, List<Sight> sights) implements SiteEvent {
        public OperatorFailover {
            sights = List.copyOf(sights);
        }
    }

    /** The role and epoch that a member of the other site reported to the operator's command. */
    record Sight(String member, SiteRole role, Epoch epoch) {
        /**
         * Whether this member can coordinate a switchover from the given epoch. A standby in an older epoch would never see the
         * EpochChange, and once the switchover has begun there is no active site for it to join.
         */
        public boolean isStandbyIn(Epoch active) {
            return role == SiteRole.STANDBY && epoch.equals(active);
        }
    }

    /** A member of the own site collects promises for an epoch. */
    record PromiseAsked(String candidate, Epoch epoch) implements SiteEvent {}

    /** A member, possibly this one, has persisted its promise of this epoch to this member. */
    record PromiseDurable(String member, Epoch epoch) implements SiteEvent {}

    /** A member has promised a higher epoch, or the same epoch to another candidate. */
    record PromiseRefused(String member, Epoch promise) implements SiteEvent {}

    /**
     * The logs of members that promised this epoch were read.
     *
     * @param asked the members whose logs were requested
     * @param members the members that supplied theirs
     * @param newest the newest epoch in the longest log, committed or not; in P3, an unapplied change may exceed the attempt's
     *     epoch
     */
    record TailsRead(Epoch epoch, Set<String> asked, Set<String> members, Epoch newest) implements SiteEvent {
        public TailsRead {
            asked = Set.copyOf(asked);
            members = Set.copyOf(members);
        }

        /** For the case that every asked member supplied its log. */
        public TailsRead(Epoch epoch, Set<String> members, Epoch newest) {
            this(epoch, members, members, newest);
        }

        /** For P2, where a log can only end in a switchover's EpochChange for this very attempt. */
        public TailsRead(Epoch epoch, Set<String> members) {
            this(epoch, members, new Epoch(0, epoch.site()));
        }
    }

    /** The Raft group of this epoch's lineage exists on the own members. */
    record LineageOpen(Epoch epoch) implements SiteEvent {}

    /** An EpochChange is committed; in DRAINING also PROTECTED. */
    record EpochChangeCommitted(Epoch epoch) implements SiteEvent {}

    /**
     * A switchover's EpochChange, which ends this member's lineage, was applied here; this member may be its coordinator.
     * Repeated while the state machine's epoch is lower.
     */
    record SwitchoverApplied(Epoch epoch, String coordinator) implements SiteEvent {}

    /**
     * The operator wants the other site active, without loss.
     *
     * @param coordinator member of the other site that shall promote it
     * @param lagBounded whether chunks and catalog lag little enough to catch up soon
     * @param silentMembers own members that do not answer
     */
    record OperatorSwitchover(String coordinator, boolean lagBounded, Set<String> silentMembers) implements SiteEvent {
        public OperatorSwitchover {
            silentMembers = Set.copyOf(silentMembers);
        }
    }

    /** All running jobs have ended. */
    record Drained() implements SiteEvent {}

    /** The other site has everything up to the end of draining. */
    record BarrierReached() implements SiteEvent {}

    /** The other site did not catch up in time. */
    record BarrierTimeout() implements SiteEvent {}

    /**
     * A peer has accepted a higher epoch than ours.
     *
     * @param by the source. Only members are trusted: an agent or storage may be compromised, and one forged epoch would stop the
     *     cluster permanently
     */
    record HigherEpochSeen(String by, Epoch epoch) implements SiteEvent {}

    /** The divergent suffix is archived and reported; the lineage of this epoch can be joined. */
    record ReconcileDone(Epoch epoch) implements SiteEvent {}

    /** The ack quorum of the passive site answered within its time. */
    record PeerInTime() implements SiteEvent {}

    /** A replication state is committed in Raft. */
    record ReplicationCommitted(ReplicationState state) implements SiteEvent {}

    /** SiteAck, chunks and catalog have passed the barrier taken when CATCHUP began. */
    record CaughtUp() implements SiteEvent {}

    /** A site is added or removed: the MBR that says so is on this member's disk. */
    record SitesChanged(SiteStateMachineConfig config) implements SiteEvent {}

    /** Time has passed on a monotonic clock. */
    record Tick(long elapsedMillis) implements SiteEvent {}

    /** This member leads the lineage's group in this term, and has applied all committed before. */
    record RaftLeading(long term) implements SiteEvent {}

    // Events of profile P3 only

    /**
     * Reports whether the committed voters span both sites and the witness. Sent at startup and on each change; also sent, as
     * false, when this member leaves or closes the group.
     */
    record GroupShape(boolean stretched) implements SiteEvent {}

    /**
     * A majority of the group's voters has answered, in this term, what this member sent
     * {@code ageMillis} ago or later. Counted from the sending, on this member's monotonic clock.
     */
    record RaftMajority(long term, long ageMillis) implements SiteEvent {}

    /** Another member leads, or no leader is known ({@code leader} is empty). */
    record RaftFollowing(String leader) implements SiteEvent {}

    /** An EpochChange was applied here, in the lineage that this member belongs to. */
    record EpochApplied(Epoch epoch, String coordinator) implements SiteEvent {}

    /** Reports the automatic failover settings in the applied cluster state. */
    record AutoFailover(boolean on, FailoverProfile.Requires requires) implements SiteEvent {}

    /** Reports whether, in the applied cluster state, replication is SYNC and every completed backup is DR_PROTECTED. */
    record DataStanding(boolean backupsProtected) implements SiteEvent {}

    /** A member that leads asks the witness whether it has lost these members, too. */
    record WitnessAsked(String candidate, Set<String> lost, long term, long question) implements SiteEvent {
        public WitnessAsked {
            lost = Set.copyOf(lost);
        }
    }

    /** The witness's answer. */
    record WitnessAnswered(boolean lost, long term, long question) implements SiteEvent {}
}
