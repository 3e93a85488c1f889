package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import java.util.Optional;
import java.util.TreeSet;

/** Transition T8: a planned switchover to the other site, without data loss (mode-switch/DESIGN.md). */
final class SwitchoverTransitions {
    private SwitchoverTransitions() {}

    static void onOperatorSwitchover(SiteStateBuilder state, SiteEvent.OperatorSwitchover event) {
        if (state.role != SiteRole.ACTIVE) {
            state.refuse("this site is " + state.role + "; run switchover where it is ACTIVE.");
        } else if (state.config.peerMembers().isEmpty()) {
            state.refuse("this cluster has one site. Add another: holdfast site add dr --host HOST");
        } else if (state.config.leaving().isPresent()) {
            state.refuse("site " + state.config.leaving().get().word() + " is being removed; wait until that is done.");
        } else if (!state.config.peerMembers().contains(event.coordinator())) {
            state.refuse("no node of site "
                    + state.config.site().peer().word()
                    + " is ready to take over. Start "
                    + String.join(", ", new TreeSet<>(state.config.peerMembers()))
                    + " and wait until status shows STANDBY.");
        } else if (state.replication != ReplicationState.SYNC && state.rules.isEnabled(ProtocolRule.MOVE_FROM_SYNC)) {
            state.refuse("replication is "
                    + state.replication
                    + ", but a switchover requires SYNC. Wait for replication to catch up.");
        } else if (!event.lagBounded()) {
            state.refuse("chunks or catalog lag too far behind; wait for replication to catch up.");
        } else if (!event.silentMembers().isEmpty() && !state.group.stretched()) {
            state.refuse(
                    "nodes of this site do not answer: "
                            + new TreeSet<>(event.silentMembers())
                            + ". Start them. One that is permanently lost is replaced at its address; see: holdfast readmit --help");
        } else {
            state.become(SiteRole.DRAINING);
            state.attempt = Optional.of(new Attempt(
                    state.nextEpoch(state.config.site().peer()),
                    EpochChangeKind.PLANNED,
                    event.coordinator(),
                    Stage.JOBS));
            state.effects.add(new SiteEffect.Drain(state.attempt.orElseThrow().epoch()));
        }
    }

    static void onDrained(SiteStateBuilder state, SiteEvent.Drained event) {
        if (state.role != SiteRole.DRAINING || !state.isAtStage(Stage.JOBS)) {
            state.ignore(event);
            return;
        }
        state.attempt = state.attempt.map(a -> a.withStage(Stage.BARRIER));
        if (state.rules.isEnabled(ProtocolRule.BARRIER_BEFORE_HANDOVER)) {
            state.effects.add(
                    new SiteEffect.AwaitBarrier(state.attempt.orElseThrow().epoch()));
        } else {
            beginHandover(state);
        }
    }

    static void onBarrierReached(SiteStateBuilder state, SiteEvent.BarrierReached event) {
        if (state.role != SiteRole.DRAINING || !state.isAtStage(Stage.BARRIER)) {
            state.ignore(event);
            return;
        }
        beginHandover(state);
    }

    private static void beginHandover(SiteStateBuilder state) {
        Attempt current = state.attempt.orElseThrow();
        if (state.group.stretched()) {
            state.stopServices();
            state.attempt = Optional.of(current.withStage(Stage.HANDOVER));
            state.effects.add(
                    new SiteEffect.ChangeEpoch(current.epoch(), state.epoch, current.kind(), current.coordinator()));
        } else if (state.rules.isEnabled(ProtocolRule.SEAL_BEFORE_HANDOVER)) {
            state.stopServices();
            state.attempt = Optional.of(current.withStage(Stage.SEAL));
            state.waitMillis = 0;
            state.raisePromise(current.epoch(), state.config.self());
            PromoteTransitions.requestPromises(state, current.epoch());
        } else {
            commitHandover(state, current);
        }
    }

    /** Commits the EpochChange to a new lineage, once every member of this site has promised. */
    static void commitHandover(SiteStateBuilder state, Attempt current) {
        state.attempt = Optional.of(current.withStage(Stage.HANDOVER));
        state.effects.add(
                new SiteEffect.CommitEpochChange(current.epoch(), state.epoch, current.kind(), current.coordinator()));
    }

    static void onBarrierTimeout(SiteStateBuilder state, SiteEvent.BarrierTimeout event) {
        if (state.role != SiteRole.DRAINING || !(state.isAtStage(Stage.JOBS) || state.isAtStage(Stage.BARRIER))) {
            state.ignore(event);
            return;
        }
        state.become(SiteRole.ACTIVE);
        state.attempt = Optional.empty();
        state.effects.add(new SiteEffect.AbortDrain(state.epoch));
    }

    /**
     * Follows the log's decision on which site continues (P2): the other, or this one after a rollback. If this member is the
     * coordinator, it promotes its site.
     */
    static void onSwitchoverApplied(SiteStateBuilder state, SiteEvent.SwitchoverApplied event) {
        boolean ours = state.rules.isEnabled(ProtocolRule.EPOCH_CARRIES_SITE)
                ? event.epoch().site() == state.config.site()
                : state.config.ownMembers().contains(event.coordinator());
        boolean named = ours
                && event.epoch().equals(state.promise)
                && event.epoch().compareTo(state.epoch) > 0
                && event.coordinator().equals(state.config.self())
                && state.role == SiteRole.STANDBY;
        if (named && (state.promisedTo.isEmpty() || state.promisedTo.equals(state.config.self()))) {
            // The member had adopted this epoch from an incoming call, and restarted before it got
            // this event.
            PromoteTransitions.beginSealing(state, event.epoch(), EpochChangeKind.PLANNED);
            return;
        }
        if (event.epoch().compareTo(state.promise) <= 0) {
            if (event.epoch().equals(state.promise) && isHandingOver(state)) {
                // The handover is committed, so there is nothing to roll back.
                state.waitMillis = 0;
            } else {
                state.ignore(event);
            }
            return;
        }
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, event.epoch());
        if (!ours) {
            PromoteTransitions.yieldTo(state, event.epoch(), event.coordinator());
        } else if (event.coordinator().equals(state.config.self())) {
            if (state.role == SiteRole.STANDBY) {
                PromoteTransitions.beginSealing(state, event.epoch(), EpochChangeKind.PLANNED);
            } else {
                state.ignore(event);
            }
        } else if (state.role == SiteRole.ACTIVE
                || state.role == SiteRole.DRAINING
                || state.role == SiteRole.AWAIT_CONFIRM) {
            PromoteTransitions.yieldTo(state, event.epoch(), event.coordinator());
        } else {
            state.ignore(event);
        }
    }

    // Stalled switchovers (T8c)

    /**
     * Whether this site was active, and has promised the other site's epoch to one of its own members for a switchover. That
     * member may since have failed.
     */
    static boolean isHandingOver(SiteStateBuilder state) {
        return !state.group.stretched()
                && state.epoch.site() == state.config.site()
                && state.promise.compareTo(state.epoch) > 0
                && state.promise.site() == state.config.site().peer()
                && state.config.ownMembers().contains(state.promisedTo);
    }

    /** Handles a restart during a handover, by making the next tick attempt the rollback at once. */
    static void onInterruptedHandover(SiteStateBuilder state) {
        state.becomeAndPersist(SiteRole.STANDBY, SiteRole.STANDBY);
        state.waitMillis = state.config.attemptMillis();
    }

    /** Attempts to roll back a handover that has exceeded its time limit (in DRAINING or STANDBY). */
    static void tick(SiteStateBuilder state, long elapsedMillis) {
        if (!isHandingOver(state) || !state.rules.isEnabled(ProtocolRule.TAKE_BACK)) {
            return;
        }
        state.waitMillis += elapsedMillis;
        if (state.waitMillis < state.config.attemptMillis()) {
            return;
        }
        if (state.role == SiteRole.DRAINING) {
            state.attempt = Optional.empty();
            state.becomeAndPersist(SiteRole.STANDBY, SiteRole.STANDBY);
        }
        state.effects.add(
                new SiteEffect.TakeBack(state.nextEpoch(state.config.site()), state.epoch, state.config.self()));
    }
}
