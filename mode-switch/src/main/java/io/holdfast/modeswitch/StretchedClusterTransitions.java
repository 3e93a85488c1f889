package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;

/**
 * The transitions of profile P3, where the Raft group spans both sites and the witness. Leadership confirms the role (T3), losing
 * it fences (T11), and an EpochChange entry switches sites (T5, T8b).
 */
final class StretchedClusterTransitions {
    private StretchedClusterTransitions() {}

    // Leadership

    static void shape(SiteStateBuilder d, SiteEvent.GroupShape e) {
        if (!d.config.profile().isP3() || e.stretched() == d.group.stretched()) {
            return;
        }
        // The leader has just committed this configuration with a majority, so its lease starts
        // now.
        boolean commands = d.role == SiteRole.ACTIVE || d.role == SiteRole.DRAINING;
        boolean leads = d.group.leading();
        d.group =
                d.group.shaped(
                        e.stretched(), leads && commands ? d.config.profile().leaseMillis() : 0);
        if (e.stretched() && commands && !leads) {
            stepDown(d);
        }
    }

    static void leading(SiteStateBuilder d, SiteEvent.RaftLeading e) {
        if (!d.group.stretched() && d.role == SiteRole.ACTIVE) {
            // A new leader must commit the replication state itself before relying on it.
            SyncModeTransitions.begin(d);
        }
        if (!d.config.profile().isP3() || d.group.term() == e.term()) {
            return;
        }
        d.group = d.group.led(e.term(), d.config.self());
        if (d.config.site() == Site.WITNESS) {
            Site active = d.epoch.site();
            d.effects.add(new SiteEffect.PreferSite(hasLost(d, active) ? active.peer() : active));
        } else if (d.epoch.site() != d.config.site()
                && d.group.silenceMillis(d.config.peerMembers())
                        < d.config.profile().downMillis()) {
            d.effects.add(new SiteEffect.PreferSite(d.epoch.site()));
        }
    }

    private static boolean hasLost(SiteStateBuilder d, Site site) {
        return d.group.silenceMillis(d.config.membersOf(site)) >= d.config.profile().downMillis();
    }

    /** Records a contact, and hands leadership back to the active site if that was unreachable until now. */
    static void heardOf(SiteStateBuilder d, String member) {
        boolean beside =
                d.role == SiteRole.WITNESS
                        || (d.role == SiteRole.STANDBY && d.epoch.site() != d.config.site());
        boolean missed =
                beside && d.group.stretched() && d.group.leading() && hasLost(d, d.epoch.site());
        d.group = d.group.heardOf(member);
        if (missed && !hasLost(d, d.epoch.site()) && d.rules.has(ProtocolRule.LEAD_GOES_BACK)) {
            d.effects.add(new SiteEffect.PreferSite(d.epoch.site()));
        }
    }

    static void majority(SiteStateBuilder d, SiteEvent.RaftMajority e) {
        if (d.group.term() != e.term()) {
            d.ignore(e);
            return;
        }
        d.group = d.group.leased(d.config.profile().leaseMillis() - e.ageMillis());
        resumeIfOurs(d);
    }

    /** Becomes ACTIVE (T3) if this member holds the lease and its site owns the epoch. */
    private static void resumeIfOurs(SiteStateBuilder d) {
        if (d.role == SiteRole.AWAIT_CONFIRM
                && d.group.stretched()
                && d.group.leading()
                && d.group.leaseLeftMillis() > 0
                && d.epoch.site() == d.config.site()
                && d.promise.equals(d.epoch)) {
            StartupTransitions.resume(d);
        }
    }

    static void following(SiteStateBuilder d, SiteEvent.RaftFollowing e) {
        boolean led = d.group.leading();
        d.group = d.group.led(0, e.leader());
        if (!led || !d.group.stretched()) {
            return;
        }
        stepDown(d);
        if (d.at(Stage.WITNESS)) {
            d.attempt = Optional.empty();
        } else if (d.at(Stage.LEASE) || d.at(Stage.TAKEOVER)) {
            PromoteTransitions.giveUp(d, "this node is no longer the leader");
        }
    }

    /** T11: back to AWAIT_CONFIRM; the durable role stays ACTIVE. */
    private static void stepDown(SiteStateBuilder d) {
        if (!d.rules.has(ProtocolRule.SELF_FENCE)) {
            return;
        }
        if (d.role == SiteRole.ACTIVE || d.role == SiteRole.DRAINING) {
            d.stopServices();
            d.attempt = Optional.empty();
            d.confirmations = Set.of();
            d.become(SiteRole.AWAIT_CONFIRM);
        }
    }

    // Epoch changes

    static void epochApplied(SiteStateBuilder d, SiteEvent.EpochApplied e) {
        if (e.epoch().compareTo(d.epoch) <= 0 || d.role == SiteRole.RECONCILING) {
            d.ignore(e);
            return;
        }
        d.stopServices();
        if (d.attempt.filter(a -> a.epoch().compareTo(e.epoch()) > 0).isEmpty()) {
            d.attempt = Optional.empty();
        }
        d.epoch = e.epoch();
        d.seen = SiteStateBuilder.max(d.seen, d.epoch);
        d.raisePromise(d.epoch, e.coordinator());
        if (d.promise.equals(d.epoch)) {
            d.effects.add(new SiteEffect.OpenAckGate(d.lineage));
        }
        if (d.config.site() == Site.WITNESS) {
            rest(d, SiteRole.WITNESS);
        } else if (d.epoch.site() == d.config.site() && d.promise.equals(d.epoch)) {
            if (d.role == SiteRole.AWAIT_CONFIRM) {
                d.persistRole(SiteRole.ACTIVE);
            } else {
                d.settle(SiteRole.AWAIT_CONFIRM, SiteRole.ACTIVE);
            }
            resumeIfOurs(d);
        } else if (d.attempt.isPresent()) {
            d.persistRole(SiteRole.STANDBY);
        } else {
            rest(d, SiteRole.STANDBY);
            if (d.group.leading()) {
                d.effects.add(new SiteEffect.PreferSite(d.epoch.site()));
            }
        }
    }

    private static void rest(SiteStateBuilder d, SiteRole role) {
        if (d.role == role) {
            d.persistRole(role);
        } else {
            d.settle(role, role);
        }
    }

    /**
     * Handles a manual failover (T5) within the same lineage, which requires a Raft leader.
     *
     * @return true if the failover was started or refused; false if the caller must fork a new lineage
     */
    static boolean operatorTakesOver(SiteStateBuilder d, SiteEvent.OperatorFailover e) {
        if (!d.group.stretched()) {
            return false;
        }
        if (!d.group.leading()) {
            boolean ours = d.config.ownMembers().contains(d.group.leader());
            if (ours) {
                d.refuse("Raft's leader is " + d.group.leader() + ": run failover there.");
            } else if (!d.group.leader().isEmpty()
                    && PromoteTransitions.mustForce(d, e, ProtocolRule.FORCE_BESIDE_LEADER)) {
                d.refuse(
                        "Raft still has a leader, "
                                + d.group.leader()
                                + ": wait until this site leads, or use --force to continue alone.");
            } else {
                return false;
            }
            return true;
        }
        if (d.role == SiteRole.AWAIT_CONFIRM && d.promise.equals(d.epoch)) {
            d.refuse("this site leads in epoch " + d.epoch + " and continues automatically.");
            return true;
        }
        d.become(SiteRole.PROMOTING);
        d.waitMillis = 0;
        d.attempt = Optional.of(takeover(d, EpochChangeKind.FORCED, Stage.LEASE));
        afterLease(d);
        return true;
    }

    private static Attempt takeover(SiteStateBuilder d, EpochChangeKind kind, Stage stage) {
        return new Attempt(d.next(d.config.site()), kind, d.config.self(), stage);
    }

    /** The wait for the old leader's lease starts when this member becomes leader. */
    private static boolean leaseOver(SiteStateBuilder d) {
        FailoverProfile profile = d.config.profile();
        long wait =
                d.rules.has(ProtocolRule.LEASE_DRIFT)
                        ? profile.takeoverMillis()
                        : profile.leaseMillis();
        return d.group.leadingMillis() >= wait || !d.rules.has(ProtocolRule.LEASE_WAIT);
    }

    private static void afterLease(SiteStateBuilder d) {
        if (d.at(Stage.LEASE) && leaseOver(d)) {
            changeEpoch(d, d.attempt.orElseThrow());
        }
    }

    private static void changeEpoch(SiteStateBuilder d, Attempt current) {
        d.attempt = Optional.of(current.with(Stage.TAKEOVER));
        d.effects.add(
                new SiteEffect.ChangeEpoch(
                        current.epoch(), d.epoch, current.kind(), current.coordinator()));
    }

    // Automatic failover

    private static boolean autoGuards(SiteStateBuilder d) {
        FailoverProfile profile = d.config.profile();
        return profile.autoFailover()
                && d.config.leaving().isEmpty()
                && d.role == SiteRole.STANDBY
                && d.group.stretched()
                && d.group.leading()
                && d.epoch.site() != d.config.site()
                && leaseOver(d)
                && (d.group.silenceMillis(d.config.peerMembers()) >= profile.downMillis()
                        || !d.rules.has(ProtocolRule.DOWN_TIME))
                && (profile.requires() == FailoverProfile.Requires.METADATA
                        || d.group.backupsProtected()
                        || !d.rules.has(ProtocolRule.AUTO_REQUIRES));
    }

    private static void autoTick(SiteStateBuilder d) {
        if (!autoGuards(d)) {
            if (d.at(Stage.WITNESS)) {
                d.attempt = Optional.empty();
            }
            return;
        }
        if (d.attempt.isEmpty()) {
            d.group = d.group.asking();
            d.attempt = Optional.of(takeover(d, EpochChangeKind.AUTOMATIC, Stage.WITNESS));
        }
        if (d.rules.has(ProtocolRule.WITNESS_AGREES)) {
            d.effects.add(
                    new SiteEffect.AskWitness(
                            d.config.profile().witness(),
                            d.config.peerMembers(),
                            d.group.term(),
                            d.group.question()));
        } else {
            take(d);
        }
    }

    private static void take(SiteStateBuilder d) {
        d.become(SiteRole.PROMOTING);
        d.waitMillis = 0;
        changeEpoch(d, d.attempt.orElseThrow());
    }

    static void witnessAnswered(SiteStateBuilder d, SiteEvent.WitnessAnswered e) {
        boolean ours =
                (e.term() == d.group.term() && e.question() == d.group.question())
                        || !d.rules.has(ProtocolRule.FRESH_AGREEMENT);
        if (!d.at(Stage.WITNESS) || !ours || !autoGuards(d)) {
            d.ignore(e);
        } else if (e.lost()) {
            take(d);
        } else {
            d.attempt = Optional.empty();
        }
    }

    /** Answers, as the witness, whether the given members are unreachable from here too. */
    static void witnessAsked(SiteStateBuilder d, SiteEvent.WitnessAsked e) {
        if (d.role != SiteRole.WITNESS) {
            d.ignore(e);
            return;
        }
        boolean lost = d.group.silenceMillis(e.lost()) >= d.config.profile().downMillis();
        d.effects.add(new SiteEffect.AnswerWitness(e.candidate(), lost, e.term(), e.question()));
    }

    /** Applies the automatic failover setting. Turning it off cancels an attempt that is waiting for the witness. */
    static void autoFailover(SiteStateBuilder d, SiteEvent.AutoFailover e) {
        d.config = d.config.with(d.config.profile().auto(e.on(), e.requires()));
        if (!e.on() && d.at(Stage.WITNESS)) {
            d.attempt = Optional.empty();
        }
    }

    static void tick(SiteStateBuilder d, long elapsedMillis) {
        boolean witness = d.config.site() == Site.WITNESS;
        boolean before = witness && hasLost(d, d.epoch.site());
        d.group = d.group.ticked(elapsedMillis, d.rules.has(ProtocolRule.LATE_TICK));
        if (!d.group.stretched()) {
            return;
        }
        if (witness && d.group.leading() && !before && hasLost(d, d.epoch.site())) {
            // The witness was elected when the active site failed, and could not hand leadership
            // back.
            d.effects.add(new SiteEffect.PreferSite(d.epoch.site().peer()));
        }
        // Do not step down during a handover: the next term may still commit the proposed
        // EpochChange.
        if (d.group.leaseLeftMillis() == 0 && !d.at(Stage.HANDOVER)) {
            stepDown(d);
        }
        afterLease(d);
        autoTick(d);
    }
}
