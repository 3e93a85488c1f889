package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import java.util.Optional;
import java.util.TreeSet;

/** Transition T8: a planned switchover to the other site, without data loss. */
final class SwitchoverTransitions {
    private SwitchoverTransitions() {}

    static void operatorSwitchover(SiteStateBuilder d, SiteEvent.OperatorSwitchover e) {
        if (d.role != SiteRole.ACTIVE) {
            d.refuse("this site is " + d.role + "; run switchover where it is ACTIVE.");
        } else if (d.config.peerMembers().isEmpty()) {
            d.refuse("this cluster has one site. Add another: holdfast site add dr --host HOST");
        } else if (d.config.leaving().isPresent()) {
            d.refuse(
                    "site "
                            + d.config.leaving().get().word()
                            + " is being removed; wait until that is done.");
        } else if (!d.config.peerMembers().contains(e.coordinator())) {
            d.refuse(
                    "no node of site "
                            + d.config.site().peer().word()
                            + " is ready to take over. Start "
                            + String.join(", ", new TreeSet<>(d.config.peerMembers()))
                            + " and wait until status shows STANDBY.");
        } else if (d.replication != ReplicationState.SYNC
                && d.rules.has(ProtocolRule.MOVE_FROM_SYNC)) {
            d.refuse(
                    "replication is "
                            + d.replication
                            + ", but a switchover requires SYNC. Wait for replication to catch up.");
        } else if (!e.lagBounded()) {
            d.refuse("chunks or catalog lag too far behind; wait for replication to catch up.");
        } else if (!e.silentMembers().isEmpty() && !d.group.stretched()) {
            d.refuse(
                    "nodes of this site do not answer: "
                            + new TreeSet<>(e.silentMembers())
                            + ". Start them. One that is permanently lost is"
                            + " replaced at its address; see: holdfast readmit --help");
        } else {
            d.become(SiteRole.DRAINING);
            d.attempt =
                    Optional.of(
                            new Attempt(
                                    d.next(d.config.site().peer()),
                                    EpochChangeKind.PLANNED,
                                    e.coordinator(),
                                    Stage.JOBS));
            d.effects.add(new SiteEffect.Drain(d.attempt.orElseThrow().epoch()));
        }
    }

    static void drained(SiteStateBuilder d, SiteEvent.Drained e) {
        if (d.role != SiteRole.DRAINING || !d.at(Stage.JOBS)) {
            d.ignore(e);
            return;
        }
        d.attempt = d.attempt.map(a -> a.with(Stage.BARRIER));
        if (d.rules.has(ProtocolRule.BARRIER_BEFORE_HANDOVER)) {
            d.effects.add(new SiteEffect.AwaitBarrier(d.attempt.orElseThrow().epoch()));
        } else {
            passed(d);
        }
    }

    static void barrierReached(SiteStateBuilder d, SiteEvent.BarrierReached e) {
        if (d.role != SiteRole.DRAINING || !d.at(Stage.BARRIER)) {
            d.ignore(e);
            return;
        }
        passed(d);
    }

    private static void passed(SiteStateBuilder d) {
        Attempt current = d.attempt.orElseThrow();
        if (d.group.stretched()) {
            d.stopServices();
            d.attempt = Optional.of(current.with(Stage.HANDOVER));
            d.effects.add(
                    new SiteEffect.ChangeEpoch(
                            current.epoch(), d.epoch, current.kind(), current.coordinator()));
        } else if (d.rules.has(ProtocolRule.SEAL_BEFORE_HANDOVER)) {
            d.stopServices();
            d.attempt = Optional.of(current.with(Stage.SEAL));
            d.waitMillis = 0;
            d.raisePromise(current.epoch(), d.config.self());
            PromoteTransitions.askOthers(d, current.epoch());
        } else {
            handOver(d, current);
        }
    }

    /** Commits the EpochChange to a new lineage, once every member of this site has promised. */
    static void handOver(SiteStateBuilder d, Attempt current) {
        d.attempt = Optional.of(current.with(Stage.HANDOVER));
        d.effects.add(
                new SiteEffect.CommitEpochChange(
                        current.epoch(), d.epoch, current.kind(), current.coordinator()));
    }

    static void barrierTimeout(SiteStateBuilder d, SiteEvent.BarrierTimeout e) {
        if (d.role != SiteRole.DRAINING || !(d.at(Stage.JOBS) || d.at(Stage.BARRIER))) {
            d.ignore(e);
            return;
        }
        d.become(SiteRole.ACTIVE);
        d.attempt = Optional.empty();
        d.effects.add(new SiteEffect.AbortDrain(d.epoch));
    }

    /**
     * Follows the log's decision on which site continues (P2): the other, or this one after a rollback. If this member is the
     * coordinator, it promotes its site.
     */
    static void switchoverApplied(SiteStateBuilder d, SiteEvent.SwitchoverApplied e) {
        boolean ours =
                d.rules.has(ProtocolRule.EPOCH_CARRIES_SITE)
                        ? e.epoch().site() == d.config.site()
                        : d.config.ownMembers().contains(e.coordinator());
        boolean named =
                ours
                        && e.epoch().equals(d.promise)
                        && e.epoch().compareTo(d.epoch) > 0
                        && e.coordinator().equals(d.config.self())
                        && d.role == SiteRole.STANDBY;
        if (named && (d.promisedTo.isEmpty() || d.promisedTo.equals(d.config.self()))) {
            // The member had adopted this epoch from an incoming call, and restarted before it got
            // this event.
            PromoteTransitions.seal(d, e.epoch(), EpochChangeKind.PLANNED);
            return;
        }
        if (e.epoch().compareTo(d.promise) <= 0) {
            if (e.epoch().equals(d.promise) && handsOver(d)) {
                // The handover is committed, so there is nothing to roll back.
                d.waitMillis = 0;
            } else {
                d.ignore(e);
            }
            return;
        }
        d.seen = SiteStateBuilder.max(d.seen, e.epoch());
        if (!ours) {
            PromoteTransitions.giveWay(d, e.epoch(), e.coordinator());
        } else if (e.coordinator().equals(d.config.self())) {
            if (d.role == SiteRole.STANDBY) {
                PromoteTransitions.seal(d, e.epoch(), EpochChangeKind.PLANNED);
            } else {
                d.ignore(e);
            }
        } else if (d.role == SiteRole.ACTIVE
                || d.role == SiteRole.DRAINING
                || d.role == SiteRole.AWAIT_CONFIRM) {
            PromoteTransitions.giveWay(d, e.epoch(), e.coordinator());
        } else {
            d.ignore(e);
        }
    }

    // Stalled switchovers (T8c)

    /**
     * Whether this site was active, and has promised the other site's epoch to one of its own members for a switchover. That
     * member may since have failed.
     */
    static boolean handsOver(SiteStateBuilder d) {
        return !d.group.stretched()
                && d.epoch.site() == d.config.site()
                && d.promise.compareTo(d.epoch) > 0
                && d.promise.site() == d.config.site().peer()
                && d.config.ownMembers().contains(d.promisedTo);
    }

    /** Handles a restart during a handover, by making the next tick attempt the rollback at once. */
    static void interrupted(SiteStateBuilder d) {
        d.settle(SiteRole.STANDBY, SiteRole.STANDBY);
        d.waitMillis = d.config.attemptMillis();
    }

    /** Attempts to roll back a handover that has exceeded its time limit (in DRAINING or STANDBY). */
    static void tick(SiteStateBuilder d, long elapsedMillis) {
        if (!handsOver(d) || !d.rules.has(ProtocolRule.TAKE_BACK)) {
            return;
        }
        d.waitMillis += elapsedMillis;
        if (d.waitMillis < d.config.attemptMillis()) {
            return;
        }
        if (d.role == SiteRole.DRAINING) {
            d.attempt = Optional.empty();
            d.settle(SiteRole.STANDBY, SiteRole.STANDBY);
        }
        d.effects.add(new SiteEffect.TakeBack(d.next(d.config.site()), d.epoch, d.config.self()));
    }
}
