package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Transitions T5 to T7: a site collects its members' epoch promises and promotes itself in a new lineage (DESIGN.md). */
final class PromoteTransitions {
    /** How long to wait for further promises when too few logs could be read. */
    private static final long EXTRA_LOGS_WAIT_MILLIS = 5_000;

    private PromoteTransitions() {}

    static void onOperatorFailover(SiteStateBuilder state, SiteEvent.OperatorFailover event) {
        for (SiteEvent.Sight sight : event.sights()) {
            state.highestSeen = SiteStateBuilder.max(state.highestSeen, sight.epoch());
        }
        if (state.config.site() == Site.WITNESS) {
            // Checked before the role, because a witness can also be FENCED or RECONCILING.
            state.refuse("a witness stores no backup and is never active.");
            return;
        }
        if (state.config.isOwnSiteLeaving() && state.rules.isEnabled(ProtocolRule.LEAVING_STAYS_PASSIVE)) {
            state.refuse("this site is being removed from the cluster, and can no longer take over.");
            return;
        }
        switch (state.role) {
            case STANDBY, AWAIT_CONFIRM -> {
                if (isForceMissing(state, event, ProtocolRule.FORCE_NEEDED)
                        && !event.sights().isEmpty()) {
                    state.refuse("the other site answers: "
                            + describePeers(event)
                            + ". Use switchover for a planned move, or --force if it must not go on.");
                } else if (StretchedClusterTransitions.tryTakeoverInLineage(state, event)) {
                    return;
                } else {
                    beginSealing(state, forkEpoch(state), EpochChangeKind.FORCED);
                }
            }
            case FENCED, RECONCILING -> {
                if (!isForceMissing(state, event, ProtocolRule.FORCE_FENCED)) {
                    beginSealing(state, forkEpoch(state), EpochChangeKind.FORCED);
                } else {
                    state.refuse("this site is "
                            + state.role
                            + " and behind failover "
                            + state.promise
                            + "; let it join the active site first, then use switchover. If the active"
                            + " site is permanently lost, --force continues from what this site has:"
                            + " what only the other site acknowledged is missing until it returns.");
                }
            }
            case ACTIVE -> state.refuse("this site is ACTIVE already in epoch " + state.epoch + ".");
            case DRAINING -> {
                boolean sealed = state.isAtStage(Stage.SEAL) || state.isAtStage(Stage.HANDOVER);
                boolean may = !isForceMissing(state, event, ProtocolRule.FORCE_AFTER_BARRIER);
                if (may && sealed && !state.group.stretched()) {
                    beginSealing(state, forkEpoch(state), EpochChangeKind.FORCED);
                } else {
                    state.refuse("this site is handing over to the other one; run failover there instead. If the"
                            + " other site is lost after the barrier, --force rolls the switchover back.");
                }
            }
            case SEALING, PROMOTING -> state.refuse("a failover is in progress; watch it with 'holdfast status'.");
            case BOOT, WITNESS -> state.ignore(event);
        }
    }

    /** Whether the rule requires {@code --force}, and the operator has not given it. */
    static boolean isForceMissing(SiteStateBuilder state, SiteEvent.OperatorFailover event, ProtocolRule rule) {
        return !event.force() && state.rules.isEnabled(rule);
    }

    private static String describePeers(SiteEvent.OperatorFailover event) {
        return String.join(
                ", ",
                event.sights().stream()
                        .map(s -> s.member() + " is " + s.role() + " in epoch " + s.epoch())
                        .toList());
    }

    /**
     * Chooses a new lineage's epoch. P3 skips the next number, because an unapplied EpochChange in the seed's log may have taken
     * it.
     *
     * <p>If this site was active, an offline member may have promised the other site's next epoch for a switchover. The fork
     * goes above that epoch, or the member would fence this site on its return.
     */
    private static Epoch forkEpoch(SiteStateBuilder state) {
        Epoch next = state.nextEpoch(state.config.site());
        boolean leaveOut = state.config.profile().hasWitness() && state.rules.isEnabled(ProtocolRule.FORK_ABOVE_LOG);
        boolean belowMove = state.epoch.site() == state.config.site()
                && state.config.ownQuorum() < state.config.ownMembers().size()
                && !state.config.peerMembers().isEmpty()
                && next.compareTo(state.epoch.successor(state.config.site().peer())) < 0
                && state.rules.isEnabled(ProtocolRule.FORK_ABOVE_MOVE);
        return leaveOut || belowMove ? next.successor(next.site()) : next;
    }

    static void beginSealing(SiteStateBuilder state, Epoch next, EpochChangeKind kind) {
        state.become(SiteRole.SEALING);
        state.confirmations = Set.of();
        state.attempt = Optional.of(new Attempt(next, kind, state.config.self(), Stage.PROMISES));
        state.waitMillis = 0;
        if (kind == EpochChangeKind.PLANNED) {
            // Persist the role before the promise: no other member continues the switchover, so it
            // must survive a crash.
            state.persistRole(SiteRole.SEALING);
        }
        if (next.equals(state.promise)) {
            state.promisedTo = state.config.self();
            state.effects.add(new SiteEffect.PersistPromise(next, state.config.self()));
        }
        state.raisePromise(next, state.config.self());
        state.closeAckGate(next);
        requestPromises(state, next);
    }

    static void requestPromises(SiteStateBuilder state, Epoch next) {
        Set<String> others = new TreeSet<>(state.config.ownMembers());
        others.remove(state.config.self());
        if (!others.isEmpty()) {
            state.effects.add(new SiteEffect.AskPromises(others, next));
        }
    }

    static void onPromiseAsked(SiteStateBuilder state, SiteEvent.PromiseAsked event) {
        boolean higher = event.epoch().compareTo(state.promise) > 0;
        boolean again = event.epoch().equals(state.promise)
                && (state.promisedTo.equals(event.candidate())
                        // Only the other site can open that epoch, so the candidate does
                        // not matter.
                        || event.epoch().site() != state.config.site()
                        || !state.rules.isEnabled(ProtocolRule.PROMISE_NAMES_CANDIDATE));
        boolean own = state.role != SiteRole.WITNESS
                && state.config.ownMembers().contains(state.config.self())
                && state.config.ownMembers().contains(event.candidate());
        if (!own || !(higher || again)) {
            state.effects.add(new SiteEffect.RefusePromise(event.candidate(), state.promise));
            return;
        }
        int announcement = state.effects.size();
        if (higher) {
            yieldTo(state, event.epoch(), event.candidate());
        }
        SiteEffect grant = new SiteEffect.GrantPromise(event.candidate(), event.epoch());
        if (state.rules.isEnabled(ProtocolRule.PERSIST_BEFORE_ANNOUNCE)) {
            state.effects.add(grant);
        } else {
            state.effects.add(announcement, grant);
        }
    }

    /** Promises another member's higher epoch, stops all services, and stands by. */
    static void yieldTo(SiteStateBuilder state, Epoch other, String candidate) {
        state.stopServices();
        state.raisePromise(other, candidate);
        state.closeAckGate(other);
        state.attempt = Optional.empty();
        state.confirmations = Set.of();
        state.waitMillis = 0;
        switch (state.role) {
            case ACTIVE, DRAINING, AWAIT_CONFIRM, SEALING, PROMOTING ->
                state.becomeAndPersist(SiteRole.STANDBY, SiteRole.STANDBY);
            case STANDBY, FENCED, RECONCILING, BOOT, WITNESS -> {}
        }
    }

    static void onPromiseDurable(SiteStateBuilder state, SiteEvent.PromiseDurable event) {
        if (state.attempt.isEmpty()
                || !state.attempt.get().epoch().equals(event.epoch())
                || !state.config.ownMembers().contains(event.member())) {
            state.ignore(event);
            return;
        }
        Attempt more = state.attempt.get().withPromise(event.member());
        state.attempt = Optional.of(more);
        if (more.stage() == Stage.PROMISES && more.promises().size() >= readQuorum(state)) {
            state.become(SiteRole.PROMOTING);
            state.attempt = Optional.of(more.withStage(Stage.TAILS));
            state.effects.add(new SiteEffect.ReadTails(more.epoch(), more.promises()));
        } else if (more.stage() == Stage.TAILS && more.logs().isPresent()) {
            state.waitMillis = Math.min(state.waitMillis, state.config.attemptMillis() / 2);
            state.effects.add(new SiteEffect.ReadTails(more.epoch(), more.promises()));
        } else if (more.stage() == Stage.SEAL && more.promises().equals(state.config.ownMembers())) {
            SwitchoverTransitions.commitHandover(state, more);
        }
    }

    private static int readQuorum(SiteStateBuilder state) {
        return state.rules.isEnabled(ProtocolRule.READ_QUORUM) ? state.config.ownQuorum() : 1;
    }

    static void onPromiseRefused(SiteStateBuilder state, SiteEvent.PromiseRefused event) {
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, event.promise());
        boolean beaten = state.attempt.isPresent()
                && (state.role == SiteRole.SEALING || state.role == SiteRole.PROMOTING)
                && event.promise().compareTo(state.attempt.get().epoch())
                        >= (state.attempt.get().kind() == EpochChangeKind.PLANNED ? 1 : 0);
        if (beaten) {
            abortPromotion(state, event.member() + " has promised epoch " + event.promise() + " to another node");
        }
    }

    /** Aborts the promotion. That of a switchover is retried instead, since the other site has handed over and is waiting. */
    static void abortPromotion(SiteStateBuilder state, String reason) {
        Attempt current = state.attempt.orElseThrow();
        if (current.kind() == EpochChangeKind.PLANNED && state.rules.isEnabled(ProtocolRule.FINISH_MOVE)) {
            StartupTransitions.requestConfirmation(state);
            return;
        }
        Epoch failed = current.epoch();
        state.attempt = Optional.empty();
        state.becomeAndPersist(SiteRole.STANDBY, SiteRole.STANDBY);
        state.refuse("the promotion to epoch " + failed + " ended: " + reason + ". Run failover again.");
    }

    static void onTailsRead(SiteStateBuilder state, SiteEvent.TailsRead event) {
        if (!state.isAtStage(Stage.TAILS, event.epoch())
                || !state.attempt.orElseThrow().promises().containsAll(event.members())) {
            state.ignore(event);
            return;
        }
        if (event.members().size() < readQuorum(state)) {
            onTooFewLogs(state, event);
            return;
        }
        state.highestSeen = SiteStateBuilder.max(state.highestSeen, event.newest());
        if (event.newest().compareTo(event.epoch()) > 0 && state.rules.isEnabled(ProtocolRule.FORK_ABOVE_LOG)) {
            // Epochs in a log must increase (I14), so seal again above the log's newest.
            beginSealing(state, forkEpoch(state), state.attempt.orElseThrow().kind());
            return;
        }
        state.attempt = state.attempt.map(a -> a.withStage(Stage.LINEAGE));
        state.effects.add(new SiteEffect.CloseLineage(event.epoch()));
        state.effects.add(new SiteEffect.OpenLineage(event.epoch()));
        if (state.config.profile().hasWitness()) {
            // Leave the stretched group, even if the fork fails; rejoining requires reconciliation
            // (T10).
            state.group = state.group.withShape(false, 0).withLeader(0, "");
        }
    }

    /**
     * Handles a quorum of promises without a quorum of logs, by also reading the logs of members that promise later. Members
     * that have promised are not asked to promise again.
     */
    private static void onTooFewLogs(SiteStateBuilder state, SiteEvent.TailsRead event) {
        Attempt current = state.attempt.orElseThrow();
        if (!event.asked().containsAll(current.promises())) {
            if (current.logs().isEmpty()) {
                state.effects.add(new SiteEffect.ReadTails(current.epoch(), current.promises()));
            }
            // Otherwise the log of the member that promised meanwhile was already requested.
            state.attempt = Optional.of(current.withLogsRead(event.members()));
        } else if (current.promises().equals(state.config.ownMembers())) {
            abortPromotion(state, missingLogsMessage(state, event.members()));
        } else {
            state.attempt = Optional.of(current.withLogsRead(event.members()));
            // Shorten the wait: a member that is still down is unlikely to return in time, and the
            // operator is waiting.
            state.waitMillis = Math.max(state.waitMillis, state.config.attemptMillis() - EXTRA_LOGS_WAIT_MILLIS);
        }
    }

    private static String missingLogsMessage(SiteStateBuilder state, Set<String> logs) {
        return "it needs the logs of "
                + readQuorum(state)
                + " members of site "
                + state.config.site().word()
                + ", and of those that voted ("
                + String.join(", ", state.attempt.orElseThrow().promises())
                + ") "
                + (logs.isEmpty() ? "none" : "only " + String.join(", ", new TreeSet<>(logs)))
                + " can give its log: something that was PROTECTED could be missing. Start or repair the other members";
    }

    static void onLineageOpen(SiteStateBuilder state, SiteEvent.LineageOpen event) {
        if (!state.isAtStage(Stage.LINEAGE, event.epoch())) {
            state.ignore(event);
            return;
        }
        Attempt current = state.attempt.orElseThrow();
        state.attempt = Optional.of(current.withStage(Stage.COMMIT));
        state.effects.add(new SiteEffect.SeedLineage(event.epoch()));
        state.effects.add(
                new SiteEffect.CommitEpochChange(event.epoch(), state.epoch, current.kind(), state.config.self()));
    }

    static void onEpochChangeCommitted(SiteStateBuilder state, SiteEvent.EpochChangeCommitted event) {
        if (state.isAtStage(Stage.COMMIT, event.epoch())) {
            state.epoch = event.epoch();
            state.lineage = event.epoch();
            if (state.config.profile().hasWitness()) {
                // Only this site's members vote, until the other site and the witness are added.
                state.group = state.group.withShape(false, 0);
            }
            state.becomeAndPersist(SiteRole.ACTIVE, SiteRole.ACTIVE);
            state.startServices();
        } else if (state.isAtStage(Stage.HANDOVER, event.epoch())) {
            state.attempt = Optional.empty();
            state.waitMillis = 0;
            state.becomeAndPersist(SiteRole.STANDBY, SiteRole.STANDBY);
        } else {
            state.ignore(event);
        }
    }

    /** Aborts a promotion (SEALING or PROMOTING) that has exceeded its time limit. */
    static void tick(SiteStateBuilder state, long elapsedMillis) {
        state.waitMillis += elapsedMillis;
        if (state.waitMillis < state.config.attemptMillis()) {
            return;
        }
        String limit = "not done within " + state.config.attemptMillis() + " ms";
        Attempt current = state.attempt.orElseThrow();
        Set<String> silent = new TreeSet<>(state.config.ownMembers());
        silent.removeAll(current.promises());
        abortPromotion(
                state,
                switch (current.stage()) {
                    case PROMISES -> limit + ", no vote from " + silent;
                    case TAILS ->
                        current.logs()
                                .map(logs -> missingLogsMessage(state, logs))
                                .orElse(limit + ", the logs of " + current.promises() + " were not read");
                    case LINEAGE -> limit + ", its cluster state could not be opened";
                    case COMMIT, TAKEOVER -> limit + ", the change of active site was not committed";
                    case LEASE -> limit + ", leadership was not held for a full lease";
                    case WITNESS, JOBS, BARRIER, SEAL, HANDOVER -> limit;
                });
    }
}
