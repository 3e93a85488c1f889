package io.holdfast.web.model;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StandingView.Side;
import io.holdfast.standard.Endpoint;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;
import java.util.List;

/** Summarizes the roles of all nodes for a user. Pure. */
public record SiteStatusSummary(StandingView view) {
    /** A shorter silence is a restart, or an election. */
    public static final Duration LOST = Duration.ofSeconds(30);

    /** How the cluster stands; the first that fits. */
    public enum Phase {
        /** The active site is being changed. */
        MOVING,
        /** No node of the active site answers. */
        ACTIVE_SILENT,
        /** The site that was active does not know whether it still is. */
        WAITS,
        /** Nobody gives orders: nodes start, elect, or are too few. */
        NO_LEADER,
        /** There is no other site. */
        ONE_SITE,
        /** No node of the passive site answers. */
        ALONE,
        /** The passive site was active, and hands over what only it had. */
        RETURNING,
        /** It has done so, and had changes that somebody must look at. */
        UNSIGNED,
        /** The passive site answers, and is behind. */
        CATCHING_UP,
        /** It acknowledges each write. */
        LEVEL
    }

    /** How the cluster stands. */
    public Phase phase() {
        if (has(active(), "DRAINING") || takesOver(active()) || takesOver(passive())) {
            return Phase.MOVING;
        }
        if (isSilent(active())) {
            return Phase.ACTIVE_SILENT;
        }
        if (!hasLeader()) {
            return isSilent(passive()) && has(active(), "AWAIT_CONFIRM")
                    ? Phase.WAITS
                    : Phase.NO_LEADER;
        }
        if (hasOneSite()) {
            return Phase.ONE_SITE;
        }
        if (isSilent(passive())) {
            return Phase.ALONE;
        }
        if (has(passive(), "FENCED", "RECONCILING", "AWAIT_CONFIRM", "ACTIVE")) {
            return Phase.RETURNING;
        }
        if (view.needsSignature()) {
            return Phase.UNSIGNED;
        }
        return inSync() ? Phase.LEVEL : Phase.CATCHING_UP;
    }

    /** The site that owns the epoch. */
    public Side active() {
        return view.active();
    }

    /** The one that does not. */
    public Side passive() {
        return view.passive();
    }

    /** The site of the node that answers. */
    public Side here() {
        return view.site().equals(active().site()) ? active() : passive();
    }

    /** The other one. */
    public Side there() {
        return view.site().equals(active().site()) ? passive() : active();
    }

    /** Whether DR owns the epoch. */
    public boolean atDr() {
        return active().site().equals("dr");
    }

    /** Whether DR was never added, or has been removed. */
    public boolean hasOneSite() {
        return passive().nodes().isEmpty();
    }

    /** Whether there is a leader. */
    public boolean hasLeader() {
        return active().nodes().stream().anyMatch(StandingView.Node::leader);
    }

    /** Whether the passive site acknowledges each write. A record that it has left may still say so. */
    public boolean inSync() {
        return view.inSync() && has(passive(), "STANDBY");
    }

    /** Whether both sites answer. */
    public boolean linked() {
        return !hasOneSite() && !isSilent(active()) && !isSilent(passive());
    }

    /** Whether the active site became so without the other one. */
    public boolean tookOver() {
        StandingView.Change change = view.change();
        return change != null && !change.kind().equals("PLANNED");
    }

    /** Whether this site stands by, nobody acts, and the other one has been silent for {@link #LOST}. */
    public boolean isTimeToTakeOver() {
        return has(here(), "STANDBY") && !hasLeader() && silentSeconds(there()) >= LOST.toSeconds();
    }

    /** {@code 4 min}; {@code at least 4 min} where that is how long this node has run. */
    public String silence(Side side) {
        return (side.heard() ? "" : "at least ") + PageFormat.span((double) silentSeconds(side));
    }

    private long silentSeconds(Side side) {
        Moment since = side.silentSince();
        return since == null ? 0 : (view.now().micros() - since.micros()) / 1_000_000;
    }

    /** What a site is, in a word or two. */
    public String is(Side side) {
        boolean owns = side.equals(active());
        if (isSilent(side)) {
            return owns ? "silent" : view.abandoned() ? "given up" : tookOver() ? "lost" : "silent";
        }
        if (takesOver(side)) {
            return "taking over";
        }
        if (has(side, "DRAINING")) {
            return "handing over";
        }
        if (owns && hasLeader()) {
            return "active";
        }
        if (has(side, "FENCED", "RECONCILING")) {
            return "fenced";
        }
        if (owns) {
            return phase() == Phase.WAITS ? "waiting" : "without a leader";
        }
        if (!has(side, "STANDBY")) {
            return "starting";
        }
        return !hasLeader() ? "standing by" : view.inSync() ? "in sync" : "catching up";
    }

    /** The tone of {@link #is}. */
    public String tone(Side side) {
        return switch (is(side)) {
            case "active" -> "live";
            case "in sync" -> "good";
            default -> isSilent(side) ? "bad" : "warn";
        };
    }

    /** Whether none of its nodes answers. */
    public static boolean isSilent(Side side) {
        return side.silentSince() != null;
    }

    /** Whether it is in the midst of becoming active. */
    public static boolean takesOver(Side side) {
        return has(side, "SEALING", "PROMOTING");
    }

    private static boolean has(Side side, String... roles) {
        return side.nodes().stream()
                .anyMatch(n -> n.role() != null && List.of(roles).contains(n.role()));
    }

    /** Within a sentence: {@code local}, {@code DR}. */
    public static String name(Side side) {
        return side.site().equals("dr") ? "DR" : "local";
    }

    /** At the beginning of one. */
    public static String title(Side side) {
        return side.site().equals("dr") ? "DR" : "Local";
    }

    /** A page in the console of the node whose REST API has this address. */
    public static String console(String address, String path) {
        return "https://" + console(Endpoint.parse(address)) + path;
    }

    /** Where a node serves the console: one port above its REST API. */
    public static Endpoint console(Endpoint rest) {
        return Endpoint.of(rest.host(), rest.requirePort() + 1);
    }
}
