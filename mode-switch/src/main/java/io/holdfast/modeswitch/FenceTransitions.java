package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;

/** Transitions T9 and T10: a member with a superseded epoch stops, archives its log, and rejoins. */
final class FenceTransitions {
    private FenceTransitions() {}

    /**
     * Records a higher epoch, and fences this member if it is active or becoming so (T9).
     *
     * @param source the reporting member. If it is of this site, its promise may be for this site's switchover; the lineage
     *     then stays open, because its log decides which site continues
     */
    static void higher(SiteStateBuilder d, Epoch other, String by) {
        d.seen = SiteStateBuilder.max(d.seen, other);
        Epoch own =
                d.attempt.isEmpty()
                        ? d.promise
                        : SiteStateBuilder.max(d.attempt.get().epoch(), d.promise);
        boolean involved =
                switch (d.role) {
                    case AWAIT_CONFIRM, ACTIVE, DRAINING, SEALING, PROMOTING -> true;
                    case BOOT, STANDBY, FENCED, RECONCILING, WITNESS -> false;
                };
        if (involved && other.compareTo(own) > 0 && d.rules.has(ProtocolRule.FENCE)) {
            fence(d, other);
            if (!d.group.stretched() && !d.config.ownMembers().contains(by)) {
                d.effects.add(new SiteEffect.CloseLineage(other));
            }
        }
    }

    /**
     * Fences a formerly active member that starts with the other site's epoch already promised (T4). Its log stays open, since
     * the other site may need a switchover's EpochChange from it.
     */
    static void overtaken(SiteStateBuilder d) {
        fence(d, d.promise);
    }

    /** Stops all services. In a stretched lineage Raft keeps running, since the higher epoch may be in its log. */
    private static void fence(SiteStateBuilder d, Epoch other) {
        d.stopServices();
        d.raisePromise(other, "");
        if (!d.group.stretched()) {
            d.closeGate(other);
        }
        d.attempt = Optional.empty();
        d.confirmations = Set.of();
        d.settle(SiteRole.FENCED, SiteRole.FENCED);
    }

    /** Starts reconciling (T10), because a site is active in a lineage that this member does not have. */
    static void reconcile(SiteStateBuilder d, Epoch active, Epoch lineage) {
        d.seen = SiteStateBuilder.max(d.seen, active);
        if (d.role == SiteRole.RECONCILING) {
            if (!active.equals(d.promise)) {
                d.raisePromise(active, "");
                // The lineage that it was about to join may be open here, with divergent entries.
                d.effects.add(new SiteEffect.CloseLineage(lineage));
                leave(d, lineage);
                archive(d, active);
            }
            return;
        }
        if (d.role == SiteRole.FENCED) {
            d.raisePromise(active, "");
        } else {
            fence(d, active);
        }
        if (d.group.stretched()) {
            d.closeGate(lineage);
        }
        d.effects.add(new SiteEffect.CloseLineage(lineage));
        leave(d, lineage);
        d.become(SiteRole.RECONCILING);
        archive(d, active);
    }

    /** Switches to another lineage, which is persisted on joining. Until then the member has no Raft group. */
    private static void leave(SiteStateBuilder d, Epoch lineage) {
        d.lineage = lineage;
        if (d.config.profile().isP3()) {
            // A GroupShape event will report the shape of the new group.
            d.group = d.group.shaped(false, 0).led(0, "");
        }
    }

    private static void archive(SiteStateBuilder d, Epoch active) {
        if (d.rules.has(ProtocolRule.ARCHIVE_DIVERGENT)) {
            d.effects.add(new SiteEffect.BeginReconcile(active));
        } else {
            join(d, active);
        }
    }

    static void reconcileDone(SiteStateBuilder d, SiteEvent.ReconcileDone e) {
        if (d.role != SiteRole.RECONCILING) {
            d.ignore(e);
        } else if (e.epoch().compareTo(d.promise) < 0) {
            d.ignore(e);
            d.become(SiteRole.FENCED);
        } else {
            join(d, e.epoch());
        }
    }

    private static void join(SiteStateBuilder d, Epoch active) {
        d.raisePromise(active, "");
        d.epoch = active;
        d.effects.add(new SiteEffect.JoinLineage(active, d.lineage));
        if (d.config.profile().isP3() || !d.lineage.equals(active)) {
            // The lineage may have been opened below the promise: no EpochApplied will say so.
            d.effects.add(new SiteEffect.OpenAckGate(d.lineage));
        }
        if (d.config.site() == Site.WITNESS) {
            d.settle(SiteRole.WITNESS, SiteRole.WITNESS);
        } else if (active.site() == d.config.site()) {
            d.settle(SiteRole.ACTIVE, SiteRole.ACTIVE);
            d.startServices();
        } else {
            d.settle(SiteRole.STANDBY, SiteRole.STANDBY);
        }
        if (d.group.leading() && active.site() != d.config.site()) {
            // Elected while catching up: only this member can hand leadership to the active site.
            d.effects.add(new SiteEffect.PreferSite(active.site()));
        }
    }
}
