package io.holdfast.node.console;

import io.holdfast.node.api.StandingView;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.PageFormat;
import java.util.Optional;

/**
 * The site status on top of every page: a badge, and in a disaster the amber bar. Pure.
 *
 * @param tone of the badge: {@code good}, {@code warn}, {@code bad} or {@code live}
 */
public record SiteStatusBanner(String tone, String badge, Optional<Bar> bar) {
    /** The replication lag up to which the badge shows no warning. */
    private static final double MAX_NORMAL_LAG_SECONDS = 300;

    /**
     * The amber bar. Screen readers announce each change, so it contains no running time.
     *
     * @param lead its first words, in bold
     * @param link the link's text
     * @param path the link's target
     */
    public record Bar(String lead, String text, String link, String path) {}

    /** @param secondsAtRisk the age of the oldest change that is at one site only */
    public static SiteStatusBanner of(SiteStatusSummary sites, double secondsAtRisk) {
        Optional<Bar> bar = warningBar(sites);
        return switch (sites.phase()) {
            case MOVING -> new SiteStatusBanner("live", "moving", bar);
            case ACTIVE_SILENT ->
                new SiteStatusBanner("bad", "no contact for " + sites.outageDuration(sites.active()), bar);
            case AWAITING_CONFIRMATION, NO_LEADER -> new SiteStatusBanner("bad", "no backups start", bar);
            case ONE_SITE -> new SiteStatusBanner("warn", "one site only", bar);
            case PASSIVE_SILENT -> new SiteStatusBanner("warn", "one site left", bar);
            case RETURNING, CATCHING_UP -> new SiteStatusBanner("warn", "not in sync yet", bar);
            case AWAITING_SIGN_OFF -> new SiteStatusBanner("warn", "report to sign", bar);
            case IN_SYNC ->
                new SiteStatusBanner(
                        secondsAtRisk > MAX_NORMAL_LAG_SECONDS ? "warn" : "good",
                        PageFormat.duration(secondsAtRisk) + " at risk",
                        bar);
        };
    }

    private static Optional<Bar> warningBar(SiteStatusSummary sites) {
        if (sites.isTimeToTakeOver() && sites.phase() != SiteStatusSummary.Phase.MOVING) {
            return Optional.of(new Bar(
                    SiteStatusSummary.capitalizedName(sites.otherSite()) + " does not answer.",
                    "Backups may have stopped. These pages show the last known state.",
                    "Go to takeover",
                    "/takeover"));
        }
        if (!sites.isDrActive()) {
            return Optional.empty();
        }
        StandingView view = sites.view();
        StandingView.Change change = view.change();
        String clients = "Backups continue for "
                + PageFormat.count(view.backedUp(), "client")
                + (view.waiting() == 0
                        ? "."
                        : ", and are suspended for %s.".formatted(PageFormat.count(view.waiting())));
        String text = switch (sites.phase()) {
            case MOVING -> "The active site is being changed.";
            case ACTIVE_SILENT -> "DR does not answer here.";
            case AWAITING_CONFIRMATION, NO_LEADER -> "DR has no leader at the moment.";
            case ONE_SITE, PASSIVE_SILENT -> "Local is " + sites.statusLabel(sites.passive()) + ". " + clients;
            case RETURNING ->
                sites.hasFailedOver()
                        ? "Local is back and is transferring the data that only it had."
                        : "Planned switchover. Local joins as the standby.";
            case AWAITING_SIGN_OFF -> "Local is back, with changes to review.";
            case CATCHING_UP -> "Local answers, and is catching up.";
            case IN_SYNC ->
                !sites.hasFailedOver()
                        ? "Planned switchover. " + clients
                        : view.backupsAtRisk() == 0
                                ? "Local is back and has caught up."
                                : "Local is back. Backups are still being replicated to it.";
        };
        return Optional.of(new Bar(
                change == null ? "DR mode." : "DR mode since " + PageFormat.date(change.at()) + ".",
                text,
                "Next step",
                "/dr"));
    }
}
