package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;

/**
 * The transitions of profile P3, where the Raft group spans both sites and the witness. Leadership confirms the role (T3), losing
 * it fences (T11), and an EpochChange entry switches sites (T5, T8b).
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
final class StretchedClusterTransitions {
    private StretchedClusterTransitions() {}

    // Leadership

    static void onGroupShape(SiteStateBuilder state, SiteEvent.GroupShape event) {
        if (!state.config.profile().hasWitness() || event.stretched() == state.group.stretched()) {
            return;
        }
        // The leader has just committed this configuration with a majority, so its lease starts
        // now.
        boolean commands = state.role == SiteRole.ACTIVE || state.role == SiteRole.DRAINING;
        boolean leads = state.group.isLeading();
        state.group = state.group.withShape(
                event.stretched(), leads && commands ? state.config.profile().leaseMillis() : 0);
        if (event.stretched() && commands && !leads) {
            stepDown(state);
        }
    }

    static void onRaftLeading(SiteStateBuilder state, SiteEvent.RaftLeading event) {
        if (!state.group.stretched() && state.role == SiteRole.ACTIVE) {
            // A new leader must commit the replication state itself before relying on it.
            SyncModeTransitions.restartAsAsync(state);
        }
        if (!state.config.profile().hasWitness() || state.group.term() == event.term()) {
            return;
        }
        state.group = state.group.withLeader(event.term(), state.config.self());
        if (state.config.site() == Site.WITNESS) {
            Site active = state.epoch.site();
            state.effects.add(new SiteEffect.PreferSite(isSiteDown(state, active) ? active.peer() : active));
        } else if (state.epoch.site() != state.config.site()
                && state.group.silenceMillis(state.config.peerMembers())
                        < state.config.profile().downMillis()) {
            state.effects.add(new SiteEffect.PreferSite(state.epoch.site()));
        }
    }

    private static boolean isSiteDown(SiteStateBuilder state, Site site) {
        return state.group.silenceMillis(state.config.membersOf(site))
                >= state.config.profile().downMillis();
    }

    /** Records a contact, and hands leadership back to the active site if that was unreachable until now. */
    static void onContact(SiteStateBuilder state, String member) {
        boolean passive = state.role == SiteRole.WITNESS
                || (state.role == SiteRole.STANDBY && state.epoch.site() != state.config.site());
        boolean missed =
                passive && state.group.stretched() && state.group.isLeading() && isSiteDown(state, state.epoch.site());
        state.group = state.group.withContact(member);
        if (missed && !isSiteDown(state, state.epoch.site()) && state.rules.isEnabled(ProtocolRule.LEAD_GOES_BACK)) {
            state.effects.add(new SiteEffect.PreferSite(state.epoch.site()));
        }
    }

    static void onRaftMajority(SiteStateBuilder state, SiteEvent.RaftMajority event) {
        if (state.group.term() != event.term()) {
            state.ignore(event);
            return;
        }
        state.group = state.group.withExtendedLease(state.config.profile().leaseMillis() - event.ageMillis());
        resumeIfEpochOwner(state);
    }

    /** Becomes ACTIVE (T3) if this member holds the lease and its site owns the epoch. */
    private static void resumeIfEpochOwner(SiteStateBuilder state) {
        if (state.role == SiteRole.AWAIT_CONFIRM
                && state.group.stretched()
                && state.group.isLeading()
                && state.group.leaseLeftMillis() > 0
                && state.epoch.site() == state.config.site()
                && state.promise.equals(state.epoch)) {
            StartupTransitions.resumeActive(state);
        }
    }

    static void onRaftFollowing(SiteStateBuilder state, SiteEvent.RaftFollowing event) {
        boolean led = state.group.isLeading();
        state.group = state.group.withLeader(0, event.leader());
        if (!led || !state.group.stretched()) {
            return;
        }
        stepDown(state);
        if (state.isAtStage(Stage.WITNESS)) {
            state.attempt = Optional.empty();
        } else if (state.isAtStage(Stage.LEASE) || state.isAtStage(Stage.TAKEOVER)) {
            PromoteTransitions.abortPromotion(state, "this node is no longer the leader");
        }
    }

    /** T11: back to AWAIT_CONFIRM; the durable role stays ACTIVE. */
    private static void stepDown(SiteStateBuilder state) {
        if (!state.rules.isEnabled(ProtocolRule.SELF_FENCE)) {
            return;
        }
        if (state.role == SiteRole.ACTIVE || state.role == SiteRole.DRAINING) {
            state.stopServices();
            state.attempt = Optional.empty();
            state.confirmations = Set.of();
            state.become(SiteRole.AWAIT_CONFIRM);
        }
    }

    // Epoch changes

    static void onEpochApplied(SiteStateBuilder state, SiteEvent.EpochApplied event) {
        if (event.epoch().compareTo(state.epoch) <= 0 || state.role == SiteRole.RECONCILING) {
            state.ignore(event);
            return;
        }
        state.stopServices();
        if (state.attempt.filter(a -> a.epoch().compareTo(event.epoch()) > 0).isEmpty()) {
            state.attempt = Optional.empty();
        }
        state.epoch = event.epoch();
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, state.epoch);
        state.raisePromise(state.epoch, event.coordinator());
        if (state.promise.equals(state.epoch)) {
            state.effects.add(new SiteEffect.OpenAckGate(state.lineage));
        }
        if (state.config.site() == Site.WITNESS) {
            enterPassiveRole(state, SiteRole.WITNESS);
        } else if (state.epoch.site() == state.config.site() && state.promise.equals(state.epoch)) {
            if (state.role == SiteRole.AWAIT_CONFIRM) {
                state.persistRole(SiteRole.ACTIVE);
            } else {
                state.becomeAndPersist(SiteRole.AWAIT_CONFIRM, SiteRole.ACTIVE);
            }
            resumeIfEpochOwner(state);
        } else if (state.attempt.isPresent()) {
            state.persistRole(SiteRole.STANDBY);
        } else {
            enterPassiveRole(state, SiteRole.STANDBY);
            if (state.group.isLeading()) {
                state.effects.add(new SiteEffect.PreferSite(state.epoch.site()));
            }
        }
    }

    private static void enterPassiveRole(SiteStateBuilder state, SiteRole role) {
        if (state.role == role) {
            state.persistRole(role);
        } else {
            state.becomeAndPersist(role, role);
        }
    }

    /**
     * Handles a manual failover (T5) within the same lineage, which requires a Raft leader.
     *
     * @return true if the failover was started or refused; false if the caller must fork a new lineage
     */
    static boolean tryTakeoverInLineage(SiteStateBuilder state, SiteEvent.OperatorFailover event) {
        if (!state.group.stretched()) {
            return false;
        }
        if (!state.group.isLeading()) {
            boolean ours = state.config.ownMembers().contains(state.group.leader());
            if (ours) {
                state.refuse("Raft's leader is " + state.group.leader() + ": run failover there.");
            } else if (!state.group.leader().isEmpty()
                    && PromoteTransitions.isForceMissing(state, event, ProtocolRule.FORCE_BESIDE_LEADER)) {
                state.refuse("Raft still has a leader, "
                        + state.group.leader()
                        + ": wait until this site leads, or use --force to continue alone.");
            } else {
                return false;
            }
            return true;
        }
        if (state.role == SiteRole.AWAIT_CONFIRM && state.promise.equals(state.epoch)) {
            state.refuse("this site leads in epoch " + state.epoch + " and continues automatically.");
            return true;
        }
        state.become(SiteRole.PROMOTING);
        state.waitMillis = 0;
        state.attempt = Optional.of(newTakeover(state, EpochChangeKind.FORCED, Stage.LEASE));
        changeEpochAfterLease(state);
        return true;
    }

    private static Attempt newTakeover(SiteStateBuilder state, EpochChangeKind kind, Stage stage) {
        return new Attempt(state.nextEpoch(state.config.site()), kind, state.config.self(), stage);
    }

    /** The wait for the old leader's lease starts when this member becomes leader. */
    private static boolean hasOldLeaseExpired(SiteStateBuilder state) {
        FailoverProfile profile = state.config.profile();
        long wait = state.rules.isEnabled(ProtocolRule.LEASE_DRIFT) ? profile.takeoverMillis() : profile.leaseMillis();
        return state.group.leadingMillis() >= wait || !state.rules.isEnabled(ProtocolRule.LEASE_WAIT);
    }

    private static void changeEpochAfterLease(SiteStateBuilder state) {
        if (state.isAtStage(Stage.LEASE) && hasOldLeaseExpired(state)) {
            changeEpoch(state, state.attempt.orElseThrow());
        }
    }

    private static void changeEpoch(SiteStateBuilder state, Attempt current) {
        state.attempt = Optional.of(current.withStage(Stage.TAKEOVER));
        state.effects.add(
                new SiteEffect.ChangeEpoch(current.epoch(), state.epoch, current.kind(), current.coordinator()));
    }

    // Automatic failover

    private static boolean canAutoFailover(SiteStateBuilder state) {
        FailoverProfile profile = state.config.profile();
        return profile.autoFailover()
                && state.config.leaving().isEmpty()
                && state.role == SiteRole.STANDBY
                && state.group.stretched()
                && state.group.isLeading()
                && state.epoch.site() != state.config.site()
                && hasOldLeaseExpired(state)
                && (state.group.silenceMillis(state.config.peerMembers()) >= profile.downMillis()
                        || !state.rules.isEnabled(ProtocolRule.DOWN_TIME))
                && (profile.requires() == FailoverProfile.Requires.METADATA
                        || state.group.backupsProtected()
                        || !state.rules.isEnabled(ProtocolRule.AUTO_REQUIRES));
    }

    private static void tickAutoFailover(SiteStateBuilder state) {
        if (!canAutoFailover(state)) {
            if (state.isAtStage(Stage.WITNESS)) {
                state.attempt = Optional.empty();
            }
            return;
        }
        if (state.attempt.isEmpty()) {
            state.group = state.group.withNextQuestion();
            state.attempt = Optional.of(newTakeover(state, EpochChangeKind.AUTOMATIC, Stage.WITNESS));
        }
        if (state.rules.isEnabled(ProtocolRule.WITNESS_AGREES)) {
            state.effects.add(new SiteEffect.AskWitness(
                    state.config.profile().witness(),
                    state.config.peerMembers(),
                    state.group.term(),
                    state.group.question()));
        } else {
            startTakeover(state);
        }
    }

    private static void startTakeover(SiteStateBuilder state) {
        state.become(SiteRole.PROMOTING);
        state.waitMillis = 0;
        changeEpoch(state, state.attempt.orElseThrow());
    }

    static void onWitnessAnswered(SiteStateBuilder state, SiteEvent.WitnessAnswered event) {
        boolean ours = (event.term() == state.group.term() && event.question() == state.group.question())
                || !state.rules.isEnabled(ProtocolRule.FRESH_AGREEMENT);
        if (!state.isAtStage(Stage.WITNESS) || !ours || !canAutoFailover(state)) {
            state.ignore(event);
        } else if (event.lost()) {
            startTakeover(state);
        } else {
            state.attempt = Optional.empty();
        }
    }

    /** Answers, as the witness, whether the given members are unreachable from here too. */
    static void onWitnessAsked(SiteStateBuilder state, SiteEvent.WitnessAsked event) {
        if (state.role != SiteRole.WITNESS) {
            state.ignore(event);
            return;
        }
        boolean lost = state.group.silenceMillis(event.lost())
                >= state.config.profile().downMillis();
        state.effects.add(new SiteEffect.AnswerWitness(event.candidate(), lost, event.term(), event.question()));
    }

    /** Applies the automatic failover setting. Turning it off cancels an attempt that is waiting for the witness. */
    static void onAutoFailoverSetting(SiteStateBuilder state, SiteEvent.AutoFailover event) {
        state.config = state.config.withProfile(state.config.profile().withAutoFailover(event.on(), event.requires()));
        if (!event.on() && state.isAtStage(Stage.WITNESS)) {
            state.attempt = Optional.empty();
        }
    }

    static void tick(SiteStateBuilder state, long elapsedMillis) {
        boolean witness = state.config.site() == Site.WITNESS;
        boolean before = witness && isSiteDown(state, state.epoch.site());
        state.group = state.group.afterTick(elapsedMillis, state.rules.isEnabled(ProtocolRule.LATE_TICK));
        if (!state.group.stretched()) {
            return;
        }
        if (witness && state.group.isLeading() && !before && isSiteDown(state, state.epoch.site())) {
            // The witness was elected when the active site failed, and could not hand leadership
            // back.
            state.effects.add(new SiteEffect.PreferSite(state.epoch.site().peer()));
        }
        // Do not step down during a handover: the next term may still commit the proposed
        // EpochChange.
        if (state.group.leaseLeftMillis() == 0 && !state.isAtStage(Stage.HANDOVER)) {
            stepDown(state);
        }
        changeEpochAfterLease(state);
        tickAutoFailover(state);
    }
}
