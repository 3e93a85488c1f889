package io.holdfast.node.console;

import io.holdfast.node.api.StatusView;

/**
 * The line on top of every page: which site acts, and how the other one stands. Pure.
 *
 * @param first the site on the left
 * @param firstIs what it is: {@code active}, {@code silent}
 * @param second the site on the right; empty where there is one alone
 * @param linked whether they hear each other
 * @param tone of the badge: {@code good}, {@code warn}, {@code bad}, or empty
 * @param alarm what the amber bar says; empty unless DR is active
 */
public record SiteLine(
        String first,
        String firstIs,
        String second,
        String secondIs,
        boolean linked,
        String tone,
        String badge,
        String alarm) {
    /** As one node sees it. */
    public static SiteLine of(StatusView status) {
        String active = status.activeSite();
        if (status.replication().equals("NONE")) {
            return new SiteLine(active, "active", "", "", false, "warn", "one site only", "");
        }
        String other = active.equals("dr") ? "local" : "dr";
        boolean linked = answers(status, active) && answers(status, other);
        boolean sync = linked && status.replication().equals("SYNC");
        return new SiteLine(
                active,
                answers(status, active) ? "active" : "silent",
                other,
                sync
                        ? "in sync"
                        : linked
                                ? "catching up"
                                : answers(status, other) ? "standing by" : "silent",
                linked,
                sync ? "good" : "warn",
                Words.span(status.rpoSeconds()) + " at risk",
                active.equals("dr") ? linked ? "Local is back." : "Local is lost." : "");
    }

    private static boolean answers(StatusView status, String site) {
        return status.members().stream().anyMatch(m -> m.site().equals(site) && m.reachable());
    }
}
