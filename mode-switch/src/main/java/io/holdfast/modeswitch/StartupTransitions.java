package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Transitions T1 to T4: a starting member confirms its stored or pending role with the others (mode-switch/DESIGN.md). */
final class StartupTransitions {
    private StartupTransitions() {}

    static void onBooted(SiteStateBuilder state, SiteEvent.Booted event) {
        if (state.role != SiteRole.BOOT) {
            throw new IllegalStateException("Booted in " + state.role + "; only BOOT can boot");
        }
        if (event.promise().compareTo(event.epoch()) < 0) {
            throw new IllegalStateException(
                    "durable promise " + event.promise() + " below durable epoch " + event.epoch());
        }
        state.epoch = event.epoch();
        state.lineage = event.lineage();
        state.promise = event.promise();
        state.promisedTo = event.promisedTo();
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, state.promise);
        state.round = event.round();
        if (state.config.site() != Site.WITNESS
                && event.role() == SiteRole.ACTIVE
                && state.promise.equals(state.epoch)) {
            state.become(SiteRole.AWAIT_CONFIRM);
            if (state.rules.isEnabled(ProtocolRule.CONFIRM_AFTER_BOOT)) {
                state.effects.add(new SiteEffect.AskConfirmation(otherMembers(state), state.round));
            } else {
                resumeActive(state);
            }
            return;
        }
        boolean promotes = event.role() == SiteRole.SEALING
                && state.promise.compareTo(state.epoch) > 0
                && state.promise.site() == state.config.site()
                && state.promisedTo.equals(state.config.self());
        if (promotes && state.rules.isEnabled(ProtocolRule.FINISH_MOVE)) {
            requestConfirmation(state);
            return;
        }
        if (state.config.site() != Site.WITNESS
                && !state.config.profile().hasWitness()
                && event.role() == SiteRole.ACTIVE
                && state.promise.site() == state.config.site().peer()) {
            if (SwitchoverTransitions.isHandingOver(state)) {
                SwitchoverTransitions.onInterruptedHandover(state);
            } else {
                FenceTransitions.fenceAtStartup(state);
            }
            return;
        }
        SiteRole rest = state.config.site() == Site.WITNESS ? SiteRole.WITNESS : SiteRole.STANDBY;
        state.become(event.role() == SiteRole.FENCED ? SiteRole.FENCED : rest);
        if (event.role() != state.role) {
            state.persistRole(state.role);
        }
    }

    /** Asks all other members whether they know a higher epoch (T2, T8d). */
    static void requestConfirmation(SiteStateBuilder state) {
        state.attempt = Optional.empty();
        state.confirmations = Set.of();
        state.become(SiteRole.AWAIT_CONFIRM);
        state.effects.add(new SiteEffect.AskConfirmation(otherMembers(state), state.round));
    }

    static void resumeActive(SiteStateBuilder state) {
        state.become(SiteRole.ACTIVE);
        state.startServices();
    }

    static void onPeerReport(SiteStateBuilder state, SiteEvent.PeerReport event) {
        if (state.config.profile().hasWitness()) {
            StretchedClusterTransitions.onContact(state, event.member());
        }
        boolean sameLineage = state.group.stretched() && event.lineage().equals(state.lineage);
        // In P3, this member may have been elected in the lineage that it has yet to join, while
        // fenced or having promised. The active site then waits for leadership in AWAIT_CONFIRM, so
        // no ACTIVE member would ever report.
        boolean outside = state.role == SiteRole.FENCED
                || (state.role == SiteRole.STANDBY && event.epoch().equals(state.promise));
        boolean awaited = outside && state.config.profile().hasWitness() && event.role() == SiteRole.AWAIT_CONFIRM;
        boolean activeAbove = (event.role() == SiteRole.ACTIVE || awaited)
                && event.epoch().compareTo(state.epoch) > 0
                && event.epoch().compareTo(state.promise) >= 0;
        if (activeAbove && !sameLineage) {
            FenceTransitions.reconcile(state, event.epoch(), event.lineage());
            return;
        }
        if (state.role == SiteRole.FENCED
                && !sameLineage
                && event.role() == SiteRole.ACTIVE
                && event.epoch().equals(state.epoch)
                && state.promise.equals(state.epoch)) {
            FenceTransitions.reconcile(state, state.epoch, event.lineage());
            return;
        }
        FenceTransitions.onHigherEpoch(state, SiteStateBuilder.max(event.promise(), event.epoch()), event.member());
        boolean asked = event.round() == state.round || !state.rules.isEnabled(ProtocolRule.FRESH_REPORTS);
        if (state.role == SiteRole.AWAIT_CONFIRM
                && !state.group.stretched()
                && asked
                && event.promise().compareTo(state.promise) <= 0) {
            state.confirmations = SiteStateBuilder.plus(state.confirmations, event.member());
            proceedIfConfirmed(state);
        }
    }

    /** Repeats the confirmation request in AWAIT_CONFIRM. The sole member of a single site needs no answer. */
    static void tick(SiteStateBuilder state) {
        state.effects.add(new SiteEffect.AskConfirmation(otherMembers(state), state.round));
        if (otherMembers(state).isEmpty()) {
            proceedIfConfirmed(state);
        }
    }

    private static void proceedIfConfirmed(SiteStateBuilder state) {
        if (!isConfirmed(state)) {
            return;
        }
        if (state.promise.equals(state.epoch)) {
            resumeActive(state);
        } else {
            // A timed-out attempt's epoch may have been promised to another candidate. No higher
            // one is known, so take the next.
            boolean late = state.waitMillis >= state.config.attemptMillis();
            Epoch next = late ? state.nextEpoch(state.config.site()) : state.promise;
            PromoteTransitions.beginSealing(state, next, EpochChangeKind.PLANNED);
        }
    }

    /** Requires a quorum of each site, which intersects any quorum that could have sealed a higher epoch. */
    private static boolean isConfirmed(SiteStateBuilder state) {
        int peers = 0;
        int own = 1;
        for (String member : state.confirmations) {
            peers += state.config.peerMembers().contains(member) ? 1 : 0;
            own += state.config.ownMembers().contains(member) ? 1 : 0;
        }
        return (peers >= state.config.peerQuorum() || state.config.peerMembers().isEmpty())
                && (own >= state.config.ownQuorum() || !state.rules.isEnabled(ProtocolRule.CONFIRM_ASKS_OWN));
    }

    private static Set<String> otherMembers(SiteStateBuilder state) {
        Set<String> others = new TreeSet<>(state.config.ownMembers());
        others.addAll(state.config.peerMembers());
        others.remove(state.config.self());
        return others;
    }
}
