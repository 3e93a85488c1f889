package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Transitions T5 to T7: a site collects its members' epoch promises and promotes itself in a new lineage. */
final class PromoteTransitions {
    /** How long to wait for further promises when too few logs could be read. */
    private static final long MORE_LOGS_MILLIS = 5_000;

    private PromoteTransitions() {}

    static void operatorFailover(SiteStateBuilder d, SiteEvent.OperatorFailover e) {
        for (SiteEvent.Sight sight : e.sights()) {
            d.seen = SiteStateBuilder.max(d.seen, sight.epoch());
        }
        if (d.config.site() == Site.WITNESS) {
            // Checked before the role, because a witness can also be FENCED or RECONCILING.
            d.refuse("a witness stores no backup and is never active.");
            return;
        }
        if (d.config.leaves() && d.rules.has(ProtocolRule.LEAVING_STAYS_PASSIVE)) {
            d.refuse("this site is being removed from the cluster, and can no longer take over.");
            return;
        }
        switch (d.role) {
            case STANDBY, AWAIT_CONFIRM -> {
                if (mustForce(d, e, ProtocolRule.FORCE_NEEDED) && !e.sights().isEmpty()) {
                    d.refuse(
                            "the other site answers: "
                                    + sights(e)
                                    + ". Use switchover for a planned move, or --force if it must"
                                    + " not go on.");
                } else if (StretchedClusterTransitions.operatorTakesOver(d, e)) {
                    return;
                } else {
                    seal(d, forkEpoch(d), EpochChangeKind.FORCED);
                }
            }
            case FENCED, RECONCILING -> {
                if (!mustForce(d, e, ProtocolRule.FORCE_FENCED)) {
                    seal(d, forkEpoch(d), EpochChangeKind.FORCED);
                } else {
                    d.refuse(
                            "this site is "
                                    + d.role
                                    + " and behind failover "
                                    + d.promise
                                    + "; let it join the active site first, then use switchover. If the active"
                                    + " site is permanently lost, --force continues from what this site has:"
                                    + " what only the other site acknowledged is missing until it returns.");
                }
            }
            case ACTIVE -> d.refuse("this site is ACTIVE already in epoch " + d.epoch + ".");
            case DRAINING -> {
                boolean sealed = d.at(Stage.SEAL) || d.at(Stage.HANDOVER);
                boolean may = !mustForce(d, e, ProtocolRule.FORCE_AFTER_BARRIER);
                if (may && sealed && !d.group.stretched()) {
                    seal(d, forkEpoch(d), EpochChangeKind.FORCED);
                } else {
                    d.refuse(
                            "this site is handing over to the other one; run failover there instead. If the"
                                    + " other site is lost after the barrier, --force rolls the switchover back.");
                }
            }
            case SEALING, PROMOTING ->
                    d.refuse("a failover is in progress; watch it with 'holdfast status'.");
            case BOOT, WITNESS -> d.ignore(e);
        }
    }

    /** Whether the rule requires {@code --force}, and the operator has not given it. */
    static boolean mustForce(
            SiteStateBuilder d, SiteEvent.OperatorFailover e, ProtocolRule because) {
        return !e.force() && d.rules.has(because);
    }

    private static String sights(SiteEvent.OperatorFailover e) {
        return String.join(
                ", ",
                e.sights().stream()
                        .map(s -> s.member() + " is " + s.role() + " in epoch " + s.epoch())
                        .toList());
    }

    /**
     * Chooses the epoch of a fork. P3 skips the next number, because an unapplied EpochChange in the seed's log may have taken
     * it.
     *
     * <p>If this site was active, an offline member may have promised the other site's next epoch for a switchover. The fork
     * goes above that epoch, or the member would fence this site on its return.
     */
    private static Epoch forkEpoch(SiteStateBuilder d) {
        Epoch next = d.next(d.config.site());
        boolean leaveOut = d.config.profile().isP3() && d.rules.has(ProtocolRule.FORK_ABOVE_LOG);
        boolean belowMove =
                d.epoch.site() == d.config.site()
                        && d.config.ownQuorum() < d.config.ownMembers().size()
                        && !d.config.peerMembers().isEmpty()
                        && next.compareTo(d.epoch.successor(d.config.site().peer())) < 0
                        && d.rules.has(ProtocolRule.FORK_ABOVE_MOVE);
        return leaveOut || belowMove ? next.successor(next.site()) : next;
    }

    static void seal(SiteStateBuilder d, Epoch next, EpochChangeKind kind) {
        d.become(SiteRole.SEALING);
        d.confirmations = Set.of();
        d.attempt = Optional.of(new Attempt(next, kind, d.config.self(), Stage.PROMISES));
        d.waitMillis = 0;
        if (kind == EpochChangeKind.PLANNED) {
            // Persist the role before the promise: no other member continues the switchover, so it
            // must survive a crash.
            d.persistRole(SiteRole.SEALING);
        }
        if (next.equals(d.promise)) {
            d.promisedTo = d.config.self();
            d.effects.add(new SiteEffect.PersistPromise(next, d.config.self()));
        }
        d.raisePromise(next, d.config.self());
        d.closeGate(next);
        askOthers(d, next);
    }

    static void askOthers(SiteStateBuilder d, Epoch next) {
        Set<String> others = new TreeSet<>(d.config.ownMembers());
        others.remove(d.config.self());
        if (!others.isEmpty()) {
            d.effects.add(new SiteEffect.AskPromises(others, next));
        }
    }

    static void promiseAsked(SiteStateBuilder d, SiteEvent.PromiseAsked e) {
        boolean higher = e.epoch().compareTo(d.promise) > 0;
        boolean again =
                e.epoch().equals(d.promise)
                        && (d.promisedTo.equals(e.candidate())
                                // Only the other site can open that epoch, so the candidate does
                                // not matter.
                                || e.epoch().site() != d.config.site()
                                || !d.rules.has(ProtocolRule.PROMISE_NAMES_CANDIDATE));
        boolean own =
                d.role != SiteRole.WITNESS
                        && d.config.ownMembers().contains(d.config.self())
                        && d.config.ownMembers().contains(e.candidate());
        if (!own || !(higher || again)) {
            d.effects.add(new SiteEffect.RefusePromise(e.candidate(), d.promise));
            return;
        }
        int announcement = d.effects.size();
        if (higher) {
            giveWay(d, e.epoch(), e.candidate());
        }
        SiteEffect grant = new SiteEffect.GrantPromise(e.candidate(), e.epoch());
        if (d.rules.has(ProtocolRule.PERSIST_BEFORE_ANNOUNCE)) {
            d.effects.add(grant);
        } else {
            d.effects.add(announcement, grant);
        }
    }

    /** Promises another member's higher epoch, stops all services, and stands by. */
    static void giveWay(SiteStateBuilder d, Epoch other, String candidate) {
        d.stopServices();
        d.raisePromise(other, candidate);
        d.closeGate(other);
        d.attempt = Optional.empty();
        d.confirmations = Set.of();
        d.waitMillis = 0;
        switch (d.role) {
            case ACTIVE, DRAINING, AWAIT_CONFIRM, SEALING, PROMOTING ->
                    d.settle(SiteRole.STANDBY, SiteRole.STANDBY);
            case STANDBY, FENCED, RECONCILING, BOOT, WITNESS -> {}
        }
    }

    static void promiseDurable(SiteStateBuilder d, SiteEvent.PromiseDurable e) {
        if (d.attempt.isEmpty()
                || !d.attempt.get().epoch().equals(e.epoch())
                || !d.config.ownMembers().contains(e.member())) {
            d.ignore(e);
            return;
        }
        Attempt more = d.attempt.get().withPromise(e.member());
        d.attempt = Optional.of(more);
        if (more.stage() == Stage.PROMISES && more.promises().size() >= readQuorum(d)) {
            d.become(SiteRole.PROMOTING);
            d.attempt = Optional.of(more.with(Stage.TAILS));
            d.effects.add(new SiteEffect.ReadTails(more.epoch(), more.promises()));
        } else if (more.stage() == Stage.TAILS && more.logs().isPresent()) {
            d.waitMillis = Math.min(d.waitMillis, d.config.attemptMillis() / 2);
            d.effects.add(new SiteEffect.ReadTails(more.epoch(), more.promises()));
        } else if (more.stage() == Stage.SEAL && more.promises().equals(d.config.ownMembers())) {
            SwitchoverTransitions.handOver(d, more);
        }
    }

    private static int readQuorum(SiteStateBuilder d) {
        return d.rules.has(ProtocolRule.READ_QUORUM) ? d.config.ownQuorum() : 1;
    }

    static void promiseRefused(SiteStateBuilder d, SiteEvent.PromiseRefused e) {
        d.seen = SiteStateBuilder.max(d.seen, e.promise());
        boolean beaten =
                d.attempt.isPresent()
                        && (d.role == SiteRole.SEALING || d.role == SiteRole.PROMOTING)
                        && e.promise().compareTo(d.attempt.get().epoch())
                                >= (d.attempt.get().kind() == EpochChangeKind.PLANNED ? 1 : 0);
        if (beaten) {
            giveUp(d, e.member() + " has promised epoch " + e.promise() + " to another node");
        }
    }

    /** Aborts the promotion. That of a switchover is retried instead, since the other site has handed over and is waiting. */
    static void giveUp(SiteStateBuilder d, String why) {
        Attempt current = d.attempt.orElseThrow();
        if (current.kind() == EpochChangeKind.PLANNED && d.rules.has(ProtocolRule.FINISH_MOVE)) {
            StartupTransitions.ask(d);
            return;
        }
        Epoch failed = current.epoch();
        d.attempt = Optional.empty();
        d.settle(SiteRole.STANDBY, SiteRole.STANDBY);
        d.refuse("the promotion to epoch " + failed + " ended: " + why + ". Run failover again.");
    }

    static void tailsRead(SiteStateBuilder d, SiteEvent.TailsRead e) {
        if (!d.at(Stage.TAILS, e.epoch())
                || !d.attempt.orElseThrow().promises().containsAll(e.members())) {
            d.ignore(e);
            return;
        }
        if (e.members().size() < readQuorum(d)) {
            tooFewLogs(d, e);
            return;
        }
        d.seen = SiteStateBuilder.max(d.seen, e.newest());
        if (e.newest().compareTo(e.epoch()) > 0 && d.rules.has(ProtocolRule.FORK_ABOVE_LOG)) {
            // Epochs in a log must increase (I14), so seal again above the log's newest.
            seal(d, forkEpoch(d), d.attempt.orElseThrow().kind());
            return;
        }
        d.attempt = d.attempt.map(a -> a.with(Stage.LINEAGE));
        d.effects.add(new SiteEffect.CloseLineage(e.epoch()));
        d.effects.add(new SiteEffect.OpenLineage(e.epoch()));
        if (d.config.profile().isP3()) {
            // Leave the stretched group, even if the fork fails; rejoining requires reconciliation
            // (T10).
            d.group = d.group.shaped(false, 0).led(0, "");
        }
    }

    /**
     * Handles a quorum of promises without a quorum of logs, by also reading the logs of members that promise later. Members
     * that have promised are not asked to promise again.
     */
    private static void tooFewLogs(SiteStateBuilder d, SiteEvent.TailsRead e) {
        Attempt current = d.attempt.orElseThrow();
        if (!e.asked().containsAll(current.promises())) {
            if (current.logs().isEmpty()) {
                d.effects.add(new SiteEffect.ReadTails(current.epoch(), current.promises()));
            }
            // Otherwise the log of the member that promised meanwhile was already requested.
            d.attempt = Optional.of(current.withTooFew(e.members()));
        } else if (current.promises().equals(d.config.ownMembers())) {
            giveUp(d, logsMissing(d, e.members()));
        } else {
            d.attempt = Optional.of(current.withTooFew(e.members()));
            // Shorten the wait: a member that is still down is unlikely to return in time, and the
            // operator is waiting.
            d.waitMillis = Math.max(d.waitMillis, d.config.attemptMillis() - MORE_LOGS_MILLIS);
        }
    }

    private static String logsMissing(SiteStateBuilder d, Set<String> logs) {
        return "it needs the logs of "
                + readQuorum(d)
                + " members of site "
                + d.config.site().word()
                + ", and of those that voted ("
                + String.join(", ", d.attempt.orElseThrow().promises())
                + ") "
                + (logs.isEmpty() ? "none" : "only " + String.join(", ", new TreeSet<>(logs)))
                + " can give its log: something that was PROTECTED could be missing. Start or repair the other members";
    }

    static void lineageOpen(SiteStateBuilder d, SiteEvent.LineageOpen e) {
        if (!d.at(Stage.LINEAGE, e.epoch())) {
            d.ignore(e);
            return;
        }
        Attempt current = d.attempt.orElseThrow();
        d.attempt = Optional.of(current.with(Stage.COMMIT));
        d.effects.add(new SiteEffect.SeedLineage(e.epoch()));
        d.effects.add(
                new SiteEffect.CommitEpochChange(
                        e.epoch(), d.epoch, current.kind(), d.config.self()));
    }

    static void epochChangeCommitted(SiteStateBuilder d, SiteEvent.EpochChangeCommitted e) {
        if (d.at(Stage.COMMIT, e.epoch())) {
            d.epoch = e.epoch();
            d.lineage = e.epoch();
            if (d.config.profile().isP3()) {
                // Only this site's members vote, until the other site and the witness are added.
                d.group = d.group.shaped(false, 0);
            }
            d.settle(SiteRole.ACTIVE, SiteRole.ACTIVE);
            d.startServices();
        } else if (d.at(Stage.HANDOVER, e.epoch())) {
            d.attempt = Optional.empty();
            d.waitMillis = 0;
            d.settle(SiteRole.STANDBY, SiteRole.STANDBY);
        } else {
            d.ignore(e);
        }
    }

    /** Aborts a promotion (SEALING or PROMOTING) that has exceeded its time limit. */
    static void tick(SiteStateBuilder d, long elapsedMillis) {
        d.waitMillis += elapsedMillis;
        if (d.waitMillis < d.config.attemptMillis()) {
            return;
        }
        String limit = "not done within " + d.config.attemptMillis() + " ms";
        Attempt current = d.attempt.orElseThrow();
        Set<String> silent = new TreeSet<>(d.config.ownMembers());
        silent.removeAll(current.promises());
        giveUp(
                d,
                switch (current.stage()) {
                    case PROMISES -> limit + ", no vote from " + silent;
                    case TAILS ->
                            current.logs()
                                    .map(logs -> logsMissing(d, logs))
                                    .orElse(
                                            limit
                                                    + ", the logs of "
                                                    + current.promises()
                                                    + " were not read");
                    case LINEAGE -> limit + ", its cluster state could not be opened";
                    case COMMIT, TAKEOVER ->
                            limit + ", the change of active site was not committed";
                    case LEASE -> limit + ", leadership was not held for a full lease";
                    case WITNESS, JOBS, BARRIER, SEAL, HANDOVER -> limit;
                });
    }
}
