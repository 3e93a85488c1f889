package io.holdfast.portal;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StandingView;
import io.holdfast.web.model.SiteStatusSummary;
import java.util.Optional;
import java.util.function.Function;

/**
 * The amber warning banner, worded for data owners. Pure.
 *
 * @param lead its first words, in bold
 */
public record WarningBanner(String lead, String text) {
    /** Returns the banner for the sites' state; empty in normal operation. */
    static Optional<WarningBanner> of(SiteStatusSummary sites, Function<Moment, String> dateFormat) {
        if (sites.phase() == SiteStatusSummary.Phase.MOVING) {
            return Optional.of(new WarningBanner(
                    "The backup system is moving to its other site.", "Backups and restores wait for a moment."));
        }
        if (!sites.hasLeader()) {
            return Optional.of(new WarningBanner(
                    "No backup or restore can start at the moment.", "These pages show the last known state."));
        }
        if (!sites.isDrActive()) {
            return Optional.empty();
        }
        StandingView.Change change = sites.view().change();
        return Optional.of(
                new WarningBanner(
                        "Your data is served from the DR site"
                                + (change == null ? "." : " since " + dateFormat.apply(change.at()) + "."),
                        "Systems that still run, or have a stand-in (a replacement machine) there, are backed up and restored. My data shows which ones wait for the main site."));
    }
}
