package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.StandingView;
import io.holdfast.web.model.SiteStatusSummary;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The page that guides an emergency failover. Its state is the cluster's, not a browser's: a reload, a second person and the command line
 * all lead to the same one. Pure.
 *
 * @param move the takeover that this console has begun
 * @param insists whether the person has asked to take over from a site that answers
 * @param wasLost whether this console has lately shown the other site as lost
 * @param ahead what taking over does
 * @param steps of the move
 */
public record TakeoverPage(
        SiteStatusSummary sites,
        AnswerOrError<PreflightView> preflight,
        Optional<BackgroundTask.Run<FailoverView>> move,
        boolean insists,
        boolean wasLost,
        List<ChecklistItem> ahead,
        List<ChecklistItem> steps) {
    /** What is typed in the place of the cluster's name, against the pre-flight's advice. */
    static final String FORCE = "force";

    /** What the page shows. */
    public enum State {
        /** The other site is silent: three steps, and the button. */
        LOST,
        /** The same, against the pre-flight's advice. */
        NEEDS_FORCE,
        /** The other site answers: no button. */
        ANSWERS,
        /** Not even force would help at this node. */
        REFUSED,
        /** The steps, as they end. */
        RUNNING,
        /** This site has taken over. */
        DONE,
        /** This site is active as on every day, or the only one. */
        NOTHING
    }

    /** What the page shows. */
    public State state() {
        if (move.filter(BackgroundTask.Run::running).isPresent()
                || SiteStatusSummary.takesOver(sites.here())) {
            return State.RUNNING;
        }
        if (done().isPresent()) {
            return State.DONE;
        }
        if (sites.hasOneSite() || sites.is(sites.here()).equals("active")) {
            return sites.tookOver() ? State.DONE : State.NOTHING;
        }
        PreflightView.Verdict verdict =
                preflight.known().map(PreflightView::verdict).orElse(PreflightView.Verdict.ALLOWED);
        if (verdict == PreflightView.Verdict.REFUSED) {
            return State.REFUSED;
        }
        if (sites.linked()) {
            return insists ? State.NEEDS_FORCE : State.ANSWERS;
        }
        return verdict == PreflightView.Verdict.ALLOWED ? State.LOST : State.NEEDS_FORCE;
    }

    /** The state in a sentence. */
    public String title() {
        String there = "The " + SiteStatusSummary.name(sites.there()) + " site";
        return switch (state()) {
            case LOST, NEEDS_FORCE -> there + (sites.linked() ? " is alive" : " does not answer");
            case ANSWERS -> there + (wasLost ? " answers again" : " answers");
            case REFUSED -> "Node " + sites.view().node() + " cannot take over now";
            case RUNNING -> "Taking over at " + SiteStatusSummary.name(sites.here()) + " …";
            case DONE -> SiteStatusSummary.title(sites.here()) + " has taken over";
            case NOTHING -> "There is nothing to take over here";
        };
    }

    /** The answer to the move, as long as its epoch lasts. */
    public Optional<FailoverView> done() {
        return move.map(BackgroundTask.Run::result)
                .filter(done -> done.epoch().equals(sites.view().epoch()));
    }

    /** Why the move has not succeeded. */
    public @Nullable ApiException error() {
        return move.map(BackgroundTask.Run::error).orElse(null);
    }

    /** What has to be typed. */
    public String word() {
        return state() == State.NEEDS_FORCE ? FORCE : sites.view().name();
    }

    /** What stands against it, in the node's words. */
    public List<String> refusals() {
        return preflight.known().map(PreflightView::refusals).orElse(List.of());
    }

    /** The same on the command line. */
    public String command() {
        String plain =
                sites.here().site().equals("dr")
                        ? "holdfast failover"
                        : "holdfast failover --site local";
        return state() == State.NEEDS_FORCE ? plain + " --force" : plain;
    }

    /** What a telephone dials: {@code +49 (0)30 1} is written for those at home, too. */
    public static String dial(StandingView.Contact contact) {
        String phone = contact.phone();
        return "tel:"
                + (phone.startsWith("+") ? phone.replace("(0)", "") : phone)
                        .replaceAll("[^+0-9]", "");
    }
}
