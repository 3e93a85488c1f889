package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;

/** Transitions T9 and T10: a member with a superseded epoch stops, archives its log, and rejoins (mode-switch/DESIGN.md). */
final class FenceTransitions {
    private FenceTransitions() {}

    /**
     * Records a higher epoch, and fences this member if it is active or becoming so (T9).
     *
     * @param source the reporting member. If it is of this site, its promise may be for this site's switchover; the lineage
     *     then stays open, because its log decides which site continues
     */
    static void onHigherEpoch(SiteStateBuilder state, Epoch other, String source) {
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, other);
        Epoch own = state.attempt.isEmpty()
                ? state.promise
                : SiteStateBuilder.max(state.attempt.get().epoch(), state.promise);
        boolean involved = switch (state.role) {
            case AWAIT_CONFIRM, ACTIVE, DRAINING, SEALING, PROMOTING -> true;
            case BOOT, STANDBY, FENCED, RECONCILING, WITNESS -> false;
        };
        if (involved && other.compareTo(own) > 0 && state.rules.isEnabled(ProtocolRule.FENCE)) {
            fence(state, other);
            if (!state.group.stretched() && !state.config.ownMembers().contains(source)) {
                state.effects.add(new SiteEffect.CloseLineage(other));
            }
        }
    }

    /**
     * Fences a formerly active member that starts with the other site's epoch already promised (T4). Its log stays open, since
     * the other site may need a switchover's EpochChange from it.
     */
    static void fenceAtStartup(SiteStateBuilder state) {
        fence(state, state.promise);
    }

    /** Stops all services. In a stretched lineage Raft keeps running, since the higher epoch may be in its log. */
    private static void fence(SiteStateBuilder state, Epoch other) {
        state.stopServices();
        state.raisePromise(other, "");
        if (!state.group.stretched()) {
            state.closeAckGate(other);
        }
        state.attempt = Optional.empty();
        state.confirmations = Set.of();
        state.becomeAndPersist(SiteRole.FENCED, SiteRole.FENCED);
    }

    /** Starts reconciling (T10), because a site is active in a lineage that this member does not have. */
    static void reconcile(SiteStateBuilder state, Epoch active, Epoch lineage) {
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, active);
        if (state.role == SiteRole.RECONCILING) {
            if (!active.equals(state.promise)) {
                state.raisePromise(active, "");
                // The lineage that it was about to join may be open here, with divergent entries.
                state.effects.add(new SiteEffect.CloseLineage(lineage));
                switchLineage(state, lineage);
                archive(state, active);
            }
            return;
        }
        if (state.role == SiteRole.FENCED) {
            state.raisePromise(active, "");
        } else {
            fence(state, active);
        }
        if (state.group.stretched()) {
            state.closeAckGate(lineage);
        }
        state.effects.add(new SiteEffect.CloseLineage(lineage));
        switchLineage(state, lineage);
        state.become(SiteRole.RECONCILING);
        archive(state, active);
    }

    /** Switches to another lineage, which is persisted on joining. Until then the member has no Raft group. */
    private static void switchLineage(SiteStateBuilder state, Epoch lineage) {
        state.lineage = lineage;
        if (state.config.profile().hasWitness()) {
            // A GroupShape event will report the shape of the new group.
            state.group = state.group.withShape(false, 0).withLeader(0, "");
        }
    }

    private static void archive(SiteStateBuilder state, Epoch active) {
        if (state.rules.isEnabled(ProtocolRule.ARCHIVE_DIVERGENT)) {
            state.effects.add(new SiteEffect.BeginReconcile(active));
        } else {
            join(state, active);
        }
    }

    static void onReconcileDone(SiteStateBuilder state, SiteEvent.ReconcileDone event) {
        if (state.role != SiteRole.RECONCILING) {
            state.ignore(event);
        } else if (event.epoch().compareTo(state.promise) < 0) {
            state.ignore(event);
            state.become(SiteRole.FENCED);
        } else {
            join(state, event.epoch());
        }
    }

    private static void join(SiteStateBuilder state, Epoch active) {
        state.raisePromise(active, "");
        state.epoch = active;
        state.effects.add(new SiteEffect.JoinLineage(active, state.lineage));
        if (state.config.profile().hasWitness() || !state.lineage.equals(active)) {
            // The lineage may have been opened below the promise: no EpochApplied will say so.
            state.effects.add(new SiteEffect.OpenAckGate(state.lineage));
        }
        if (state.config.site() == Site.WITNESS) {
            state.becomeAndPersist(SiteRole.WITNESS, SiteRole.WITNESS);
        } else if (active.site() == state.config.site()) {
            state.becomeAndPersist(SiteRole.ACTIVE, SiteRole.ACTIVE);
            state.startServices();
        } else {
            state.becomeAndPersist(SiteRole.STANDBY, SiteRole.STANDBY);
        }
        if (state.group.isLeading() && active.site() != state.config.site()) {
            // Elected while catching up: only this member can hand leadership to the active site.
            state.effects.add(new SiteEffect.PreferSite(active.site()));
        }
    }
}
