package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Transitions T1 to T4: a starting member confirms its stored or pending role with the others. */
final class StartupTransitions {
    private StartupTransitions() {}

    static void booted(SiteStateBuilder d, SiteEvent.Booted e) {
        if (d.role != SiteRole.BOOT) {
            throw new IllegalStateException("Booted in " + d.role + "; only BOOT can boot");
        }
        if (e.promise().compareTo(e.epoch()) < 0) {
            throw new IllegalStateException(
                    "durable promise " + e.promise() + " below durable epoch " + e.epoch());
        }
        d.epoch = e.epoch();
        d.lineage = e.lineage();
        d.promise = e.promise();
        d.promisedTo = e.promisedTo();
        d.seen = SiteStateBuilder.max(d.seen, d.promise);
        d.round = e.round();
        if (d.config.site() != Site.WITNESS
                && e.role() == SiteRole.ACTIVE
                && d.promise.equals(d.epoch)) {
            d.become(SiteRole.AWAIT_CONFIRM);
            if (d.rules.has(ProtocolRule.CONFIRM_AFTER_BOOT)) {
                d.effects.add(new SiteEffect.AskConfirmation(others(d), d.round));
            } else {
                resume(d);
            }
            return;
        }
        boolean promotes =
                e.role() == SiteRole.SEALING
                        && d.promise.compareTo(d.epoch) > 0
                        && d.promise.site() == d.config.site()
                        && d.promisedTo.equals(d.config.self());
        if (promotes && d.rules.has(ProtocolRule.FINISH_MOVE)) {
            ask(d);
            return;
        }
        if (d.config.site() != Site.WITNESS
                && !d.config.profile().isP3()
                && e.role() == SiteRole.ACTIVE
                && d.promise.site() == d.config.site().peer()) {
            if (SwitchoverTransitions.handsOver(d)) {
                SwitchoverTransitions.interrupted(d);
            } else {
                FenceTransitions.overtaken(d);
            }
            return;
        }
        SiteRole rest = d.config.site() == Site.WITNESS ? SiteRole.WITNESS : SiteRole.STANDBY;
        d.become(e.role() == SiteRole.FENCED ? SiteRole.FENCED : rest);
        if (e.role() != d.role) {
            d.persistRole(d.role);
        }
    }

    /** Asks all other members whether they know a higher epoch (T2, T8d). */
    static void ask(SiteStateBuilder d) {
        d.attempt = Optional.empty();
        d.confirmations = Set.of();
        d.become(SiteRole.AWAIT_CONFIRM);
        d.effects.add(new SiteEffect.AskConfirmation(others(d), d.round));
    }

    static void resume(SiteStateBuilder d) {
        d.become(SiteRole.ACTIVE);
        d.startServices();
    }

    static void peerReport(SiteStateBuilder d, SiteEvent.PeerReport e) {
        if (d.config.profile().isP3()) {
            StretchedClusterTransitions.heardOf(d, e.member());
        }
        boolean sameLineage = d.group.stretched() && e.lineage().equals(d.lineage);
        // In P3, this member may have been elected in the lineage that it has yet to join, while
        // fenced or having promised. The active site then waits for leadership in AWAIT_CONFIRM, so
        // no ACTIVE member would ever report.
        boolean outside =
                d.role == SiteRole.FENCED
                        || (d.role == SiteRole.STANDBY && e.epoch().equals(d.promise));
        boolean awaited =
                outside && d.config.profile().isP3() && e.role() == SiteRole.AWAIT_CONFIRM;
        boolean activeAbove =
                (e.role() == SiteRole.ACTIVE || awaited)
                        && e.epoch().compareTo(d.epoch) > 0
                        && e.epoch().compareTo(d.promise) >= 0;
        if (activeAbove && !sameLineage) {
            FenceTransitions.reconcile(d, e.epoch(), e.lineage());
            return;
        }
        if (d.role == SiteRole.FENCED
                && !sameLineage
                && e.role() == SiteRole.ACTIVE
                && e.epoch().equals(d.epoch)
                && d.promise.equals(d.epoch)) {
            FenceTransitions.reconcile(d, d.epoch, e.lineage());
            return;
        }
        FenceTransitions.higher(d, SiteStateBuilder.max(e.promise(), e.epoch()), e.member());
        boolean asked = e.round() == d.round || !d.rules.has(ProtocolRule.FRESH_REPORTS);
        if (d.role == SiteRole.AWAIT_CONFIRM
                && !d.group.stretched()
                && asked
                && e.promise().compareTo(d.promise) <= 0) {
            d.confirmations = SiteStateBuilder.plus(d.confirmations, e.member());
            goOnIfConfirmed(d);
        }
    }

    /** Repeats the confirmation request in AWAIT_CONFIRM. The sole member of a single site needs no answer. */
    static void tick(SiteStateBuilder d) {
        d.effects.add(new SiteEffect.AskConfirmation(others(d), d.round));
        if (others(d).isEmpty()) {
            goOnIfConfirmed(d);
        }
    }

    private static void goOnIfConfirmed(SiteStateBuilder d) {
        if (!confirmed(d)) {
            return;
        }
        if (d.promise.equals(d.epoch)) {
            resume(d);
        } else {
            // A timed-out attempt's epoch may have been promised to another candidate. No higher
            // one is known, so take the next.
            boolean late = d.waitMillis >= d.config.attemptMillis();
            Epoch next = late ? d.next(d.config.site()) : d.promise;
            PromoteTransitions.seal(d, next, EpochChangeKind.PLANNED);
        }
    }

    /** Requires a quorum of each site, which intersects any quorum that could have sealed a higher epoch. */
    private static boolean confirmed(SiteStateBuilder d) {
        int peers = 0;
        int own = 1;
        for (String member : d.confirmations) {
            peers += d.config.peerMembers().contains(member) ? 1 : 0;
            own += d.config.ownMembers().contains(member) ? 1 : 0;
        }
        return (peers >= d.config.peerQuorum() || d.config.peerMembers().isEmpty())
                && (own >= d.config.ownQuorum() || !d.rules.has(ProtocolRule.CONFIRM_ASKS_OWN));
    }

    private static Set<String> others(SiteStateBuilder d) {
        Set<String> others = new TreeSet<>(d.config.ownMembers());
        others.addAll(d.config.peerMembers());
        others.remove(d.config.self());
        return others;
    }
}
