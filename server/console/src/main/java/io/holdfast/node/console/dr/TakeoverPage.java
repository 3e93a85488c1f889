package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.web.model.SiteStatusSummary;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The page that guides an emergency failover. Its state comes from the cluster, so it survives a reload and is shared by all
 * users and the command line. Pure.
 *
 * @param failover the failover that this console has started
 * @param forceRequested whether the user has asked to take over from a reachable site
 * @param wasLost whether this console has recently shown the other site as lost
 * @param readinessChecks the expected effects of the failover
 * @param steps the failover's steps
 */
public record TakeoverPage(
        SiteStatusSummary sites,
        AnswerOrError<PreflightView> preflight,
        Optional<BackgroundTask.Run<FailoverView>> failover,
        boolean forceRequested,
        boolean wasLost,
        List<ChecklistItem> readinessChecks,
        List<ChecklistItem> steps) {
    /** The confirmation to type instead of the cluster's name, to override the preflight check. */
    static final String FORCE_WORD = "force";

    public enum State {
        /** The other site is unreachable: the page offers the failover. */
        LOST,
        /** The failover is offered, but overrides the preflight check. */
        NEEDS_FORCE,
        /** The other site is reachable: no failover is offered. */
        ANSWERS,
        /** This node cannot take over, even with force. */
        REFUSED,
        /** The failover is in progress. */
        RUNNING,
        /** This site has taken over. */
        DONE,
        /** This site is active in normal operation, or is the only site. */
        NOTHING
    }

    public State state() {
        if (failover.filter(BackgroundTask.Run::running).isPresent()
                || SiteStatusSummary.isTakingOver(sites.thisSite())) {
            return State.RUNNING;
        }
        if (failoverResult().isPresent()) {
            return State.DONE;
        }
        if (sites.hasOneSite() || sites.statusLabel(sites.thisSite()).equals("active")) {
            return sites.hasFailedOver() ? State.DONE : State.NOTHING;
        }
        PreflightView.Verdict verdict =
                preflight.toOptional().map(PreflightView::verdict).orElse(PreflightView.Verdict.ALLOWED);
        if (verdict == PreflightView.Verdict.REFUSED) {
            return State.REFUSED;
        }
        if (sites.areBothReachable()) {
            return forceRequested ? State.NEEDS_FORCE : State.ANSWERS;
        }
        return verdict == PreflightView.Verdict.ALLOWED ? State.LOST : State.NEEDS_FORCE;
    }

    public String title() {
        String there = "The " + SiteStatusSummary.name(sites.otherSite()) + " site";
        return switch (state()) {
            case LOST, NEEDS_FORCE -> there + (sites.areBothReachable() ? " is alive" : " does not answer");
            case ANSWERS -> there + (wasLost ? " answers again" : " answers");
            case REFUSED -> "Node " + sites.view().node() + " cannot take over now";
            case RUNNING -> "Taking over at " + SiteStatusSummary.name(sites.thisSite()) + " …";
            case DONE -> SiteStatusSummary.capitalizedName(sites.thisSite()) + " has taken over";
            case NOTHING -> "There is nothing to take over here";
        };
    }

    /** Returns the failover's result while its epoch is the current one. */
    public Optional<FailoverView> failoverResult() {
        return failover.map(BackgroundTask.Run::result)
                .filter(done -> done.epoch().equals(sites.view().epoch()));
    }

    public @Nullable ApiException failoverError() {
        return failover.map(BackgroundTask.Run::error).orElse(null);
    }

    public String confirmationWord() {
        return state() == State.NEEDS_FORCE ? FORCE_WORD : sites.view().name();
    }

    /** Returns the preflight check's objections. */
    public List<String> refusals() {
        return preflight.toOptional().map(PreflightView::refusals).orElse(List.of());
    }

    /** Returns the equivalent {@code holdfast} command. */
    public String command() {
        String plain = sites.thisSite().site().equals("dr") ? "holdfast failover" : "holdfast failover --site local";
        return state() == State.NEEDS_FORCE ? plain + " --force" : plain;
    }

    /** Returns the contact's {@code tel:} link, without the domestic prefix in numbers such as {@code +49 (0)30 1}. */
    public static String phoneLink(StandingView.Contact contact) {
        String phone = contact.phone();
        return "tel:" + (phone.startsWith("+") ? phone.replace("(0)", "") : phone).replaceAll("[^+0-9]", "");
    }
}
