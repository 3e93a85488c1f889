package io.holdfast.web.model;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StandingView.Side;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;
import java.util.List;

/** Summarizes the roles of all nodes for a user. Pure. */
public record SiteStatusSummary(StandingView view) {
    /** A site that is unreachable for less than this may just be restarting or electing a leader. */
    public static final Duration SITE_LOST_AFTER = Duration.ofSeconds(30);

    /** The overall state of the cluster. The first constant that applies is used. */
    public enum Phase {
        /** The active site is being changed. */
        MOVING,
        /** No node of the active site answers. */
        ACTIVE_SILENT,
        /** The site that was active does not know whether it still is. */
        AWAITING_CONFIRMATION,
        /** There is no leader: nodes are starting, holding an election, or lack a quorum. */
        NO_LEADER,
        /** There is no other site. */
        ONE_SITE,
        /** No node of the passive site answers. */
        PASSIVE_SILENT,
        /** The formerly active site has returned, and is handing over data that only it had. */
        RETURNING,
        /** The returned site had changes that an operator must review and sign off. */
        AWAITING_SIGN_OFF,
        /** The passive site answers, and is behind. */
        CATCHING_UP,
        /** The passive site is in sync and acknowledges each write. */
        IN_SYNC
    }

    public Phase phase() {
        if (hasAnyRole(active(), "DRAINING") || isTakingOver(active()) || isTakingOver(passive())) {
            return Phase.MOVING;
        }
        if (isSilent(active())) {
            return Phase.ACTIVE_SILENT;
        }
        if (!hasLeader()) {
            return isSilent(passive()) && hasAnyRole(active(), "AWAIT_CONFIRM")
                    ? Phase.AWAITING_CONFIRMATION
                    : Phase.NO_LEADER;
        }
        if (hasOneSite()) {
            return Phase.ONE_SITE;
        }
        if (isSilent(passive())) {
            return hasJustSwitchedOver() ? Phase.RETURNING : Phase.PASSIVE_SILENT;
        }
        if (hasAnyRole(passive(), "FENCED", "RECONCILING", "AWAIT_CONFIRM", "ACTIVE")) {
            return Phase.RETURNING;
        }
        if (view.needsSignature()) {
            return Phase.AWAITING_SIGN_OFF;
        }
        return inSync() ? Phase.IN_SYNC : Phase.CATCHING_UP;
    }

    public Side active() {
        return view.active();
    }

    public Side passive() {
        return view.passive();
    }

    /** Returns the site of the node that serves this page. */
    public Side thisSite() {
        return view.site().equals(active().site()) ? active() : passive();
    }

    public Side otherSite() {
        return view.site().equals(active().site()) ? passive() : active();
    }

    public boolean isDrActive() {
        return active().site().equals("dr");
    }

    /** Whether DR was never added, or has been removed. */
    public boolean hasOneSite() {
        return passive().nodes().isEmpty();
    }

    public boolean hasLeader() {
        return active().nodes().stream().anyMatch(StandingView.Node::leader);
    }

    /** Whether the passive site acknowledges each write. Also checks its role, because the cluster state may be stale. */
    public boolean inSync() {
        return view.inSync() && hasAnyRole(passive(), "STANDBY");
    }

    public boolean areBothReachable() {
        return !hasOneSite() && !isSilent(active()) && !isSilent(passive());
    }

    /** Whether the last change of the active site was a failover rather than a planned switchover. */
    public boolean hasFailedOver() {
        StandingView.Change change = view.change();
        return change != null && !change.kind().equals("PLANNED");
    }

    /** The site that has handed over may miss a poll while it restarts as the standby. */
    private boolean hasJustSwitchedOver() {
        StandingView.Change change = view.change();
        return change != null
                && !hasFailedOver()
                && view.now().micros() - change.at().micros() < SITE_LOST_AFTER.toNanos() / 1000;
    }

    /** Whether a site is silent only because it has just handed over. */
    public boolean isRestarting(Side side) {
        return isSilent(side) && side.equals(passive()) && hasJustSwitchedOver();
    }

    /** Whether this site is on standby, there is no leader, and the other site has been silent for {@link #SITE_LOST_AFTER}. */
    public boolean isTimeToTakeOver() {
        return hasAnyRole(thisSite(), "STANDBY")
                && !hasLeader()
                && silentSeconds(otherSite()) >= SITE_LOST_AFTER.toSeconds();
    }

    /** Formats how long a site has been unreachable, with "at least" if it has not answered since this node started. */
    public String outageDuration(Side side) {
        return (side.heard() ? "" : "at least ") + PageFormat.duration((double) silentSeconds(side));
    }

    private long silentSeconds(Side side) {
        Moment since = side.silentSince();
        return since == null ? 0 : (view.now().micros() - since.micros()) / 1_000_000;
    }

    public String statusLabel(Side side) {
        boolean isActive = side.equals(active());
        if (isSilent(side) && !isRestarting(side)) {
            return isActive ? "silent" : view.abandoned() ? "given up" : hasFailedOver() ? "lost" : "silent";
        }
        if (isTakingOver(side)) {
            return "taking over";
        }
        if (hasAnyRole(side, "DRAINING")) {
            return "handing over";
        }
        if (isActive && hasLeader()) {
            return "active";
        }
        if (hasAnyRole(side, "FENCED", "RECONCILING")) {
            return "fenced";
        }
        if (isActive) {
            return phase() == Phase.AWAITING_CONFIRMATION ? "waiting" : "without a leader";
        }
        if (!hasAnyRole(side, "STANDBY")) {
            return "starting";
        }
        return !hasLeader() ? "standing by" : view.inSync() ? "in sync" : "catching up";
    }

    /** Returns the CSS class that colours {@link #statusLabel}. */
    public String statusClass(Side side) {
        return switch (statusLabel(side)) {
            case "active" -> "live";
            case "in sync" -> "good";
            default -> isSilent(side) && !isRestarting(side) ? "bad" : "warn";
        };
    }

    /** Whether none of its nodes answers. */
    public static boolean isSilent(Side side) {
        return side.silentSince() != null;
    }

    public static boolean isTakingOver(Side side) {
        return hasAnyRole(side, "SEALING", "PROMOTING");
    }

    private static boolean hasAnyRole(Side side, String... roles) {
        return side.nodes().stream()
                .anyMatch(n -> n.role() != null && List.of(roles).contains(n.role()));
    }

    /** Returns the site's name for use within a sentence: {@code local} or {@code DR}. */
    public static String name(Side side) {
        return side.site().equals("dr") ? "DR" : "local";
    }

    public static String capitalizedName(Side side) {
        return side.site().equals("dr") ? "DR" : "Local";
    }

    /** A page in the console of the node whose REST API has this address. */
    public static String consoleUrl(String address, String path) {
        return "https://" + NodeAddress.console(Endpoint.parse(address)) + path;
    }
}
