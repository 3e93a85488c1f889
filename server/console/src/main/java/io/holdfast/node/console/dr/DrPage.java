package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.model.SiteStatusSummary.Phase;
import io.holdfast.web.page.PageFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The model of the Disaster recovery page. Pure.
 *
 * @param readinessChecks the expected effects of a failover now
 * @param ledger the loss ledger of the last failover, where relevant
 * @param report the reconcile report of the returned site
 * @param switchover the switchover that this console has started
 * @param steps that switchover's steps
 */
public record DrPage(
        SiteStatusSummary sites,
        AnswerOrError<OutlookView> outlook,
        List<ChecklistItem> readinessChecks,
        AnswerOrError<LossLedgerView> ledger,
        AnswerOrError<ReconcileView> report,
        Optional<BackgroundTask.Run<SwitchoverView>> switchover,
        List<ChecklistItem> steps,
        Optional<BackgroundTask.Run<RehearsalView>> rehearsal,
        boolean movedWithStandIns,
        WayHome way) {
    public PageHeadline headline() {
        String active = SiteStatusSummary.name(sites.active());
        String passive = SiteStatusSummary.name(sites.passive());
        String other = SiteStatusSummary.capitalizedName(sites.passive());
        if (switchoverResult().isPresent() && sites.hasLeader()) {
            return new PageHeadline(
                    sites.isDrActive() ? "The cluster has moved to DR" : "The cluster is back at the local site",
                    "No data was lost. %s is active.".formatted(SiteStatusSummary.capitalizedName(sites.active())));
        }
        return switch (isSwitchingSites() ? Phase.MOVING : sites.phase()) {
            case MOVING ->
                new PageHeadline(
                        "The active site is being changed …",
                        "No new job starts meanwhile. It continues if you leave this page.");
            case ACTIVE_SILENT ->
                new PageHeadline(
                        "The " + active + " site does not answer",
                        "It is the active site and has been unreachable for %s. Start it again; if it is lost, take over."
                                .formatted(sites.outageDuration(sites.active())));
            case AWAITING_CONFIRMATION ->
                new PageHeadline(
                        SiteStatusSummary.capitalizedName(sites.active()) + " waits to hear from " + passive,
                        "It starts no job until it knows that %s has not taken over. Start a node there."
                                .formatted(passive));
            case NO_LEADER ->
                new PageHeadline(
                        "There is no leader at " + active,
                        "After a start or a switchover that takes seconds. If it lasts, start the nodes that do not answer.");
            case ONE_SITE ->
                new PageHeadline(
                        "This cluster has one site: losing it loses all backups",
                        "Add a DR site: it receives all that was backed up so far, while backups continue.");
            case PASSIVE_SILENT ->
                sites.isDrActive()
                        ? new PageHeadline(
                                "Running from the DR site" + sinceSuffix(),
                                "Local does not answer. What is backed up now is only at DR.")
                        : new PageHeadline(
                                "The DR site does not answer",
                                "No failover is needed: local keeps running. What is backed up now is only at local, until DR is started again.");
            case RETURNING ->
                new PageHeadline(
                        other
                                + (sites.view().change() == null || sites.hasFailedOver()
                                        ? " is back, and is being merged"
                                        : " joins as the standby"),
                        "It runs no jobs. Missing backups are replicated automatically.");
            case AWAITING_SIGN_OFF ->
                new PageHeadline(
                        other + " is back, with changes to review",
                        "They never reached %s. Apply those that you want, then sign the report.".formatted(active));
            case CATCHING_UP ->
                new PageHeadline(other + " is catching up", "This is automatic. Only missing data is transferred.");
            case IN_SYNC ->
                sites.isDrActive() ? failbackHeadline() : way.isOpen() ? leftBehindHeadline() : readinessHeadline();
        };
    }

    private PageHeadline failbackHeadline() {
        return new PageHeadline(
                sites.hasFailedOver()
                        ? "Local is back, and can take over again"
                        : "Running from the DR site" + sinceSuffix(),
                (sites.view().backupsAtRisk() == 0
                                ? "Local has caught up."
                                : "Not at both sites yet: "
                                        + PageFormat.count(sites.view().backupsAtRisk(), "backup")
                                        + ".")
                        + " Failback loses no data.");
    }

    private PageHeadline leftBehindHeadline() {
        return new PageHeadline(
                "Local is active, but %s still at DR"
                        .formatted(Counts.of(way.away().size(), "plan is", "plans are")),
                "The backup service is home. Move each plan after it, which loses no data.");
    }

    private PageHeadline readinessHeadline() {
        if (outlook.toOptional().isEmpty()) {
            return new PageHeadline("The DR site is in sync", "It acknowledges each change of the cluster state.");
        }
        Optional<ChecklistItem> bad =
                readinessChecks.stream().filter(c -> c.tone().equals("bad")).findFirst();
        if (bad.isPresent()) {
            return new PageHeadline(
                    "Not ready to fail over to the DR site", bad.get().text() + ".");
        }
        OutlookView known = outlook.toOptional().orElseThrow();
        if (!known.rehearsals().isEmpty() && known.rehearsals().getFirst().verdict() == RehearsalView.Verdict.FAILED) {
            return new PageHeadline(
                    "DR is in sync, but the last rehearsal has failed",
                    known.rehearsals().getFirst().finding());
        }
        return new PageHeadline(
                "Ready to fail over to the DR site"
                        + (known.criticalWaiting().isEmpty()
                                ? ""
                                : ", except for "
                                        + PageFormat.count(
                                                known.criticalWaiting().size(), "critical client")),
                known.atRisk().isEmpty()
                        ? "Both sites have the same configuration and backups. A loss of local would cost none of them."
                        : "A loss of local now would cost %s, running or not at DR."
                                .formatted(PageFormat.count(known.atRisk().size(), "job")));
    }

    private String sinceSuffix() {
        StandingView.Change change = sites.view().change();
        return change == null ? "" : " since " + PageFormat.date(change.at());
    }

    /** Whether the active site is being changed, by this console or anybody else. */
    public boolean isSwitchingSites() {
        return switchover.filter(BackgroundTask.Run::running).isPresent() || sites.phase() == Phase.MOVING;
    }

    /** Whether a switchover or rehearsal is in progress, so that the page should refresh every second. */
    public boolean isBusy() {
        return isSwitchingSites()
                || rehearsal.filter(BackgroundTask.Run::running).isPresent();
    }

    /** Returns the switchover's result while its epoch is the current one. */
    public Optional<SwitchoverView> switchoverResult() {
        return switchover
                .map(BackgroundTask.Run::result)
                .filter(done -> done.epoch().equals(sites.view().epoch()));
    }

    public @Nullable ApiException switchoverError() {
        return switchover.map(BackgroundTask.Run::error).orElse(null);
    }

    public boolean canSwitchHome() {
        return sites.isDrActive() && sites.phase() == Phase.IN_SYNC;
    }

    /** Whether the user has asked for a bare switchover, or one has just failed. */
    public boolean asksForSwitchover(String show) {
        return sites.phase() == Phase.IN_SYNC && (show.equals("move") || switchoverError() != null);
    }

    /** Returns the problems that block a switchover and that the page does not otherwise show. */
    public static List<StatusView.Need> switchoverBlockers(List<StatusView.Need> problems) {
        return problems.stream()
                .filter(n -> List.of("stuck", "not-shipped", "storage-lost", "site-leaves")
                        .contains(n.kind()))
                .toList();
    }

    /** Returns the badge for the outcome of a job in the loss ledger. */
    public static ChecklistItem outcomeBadge(LossLedgerView.Entry entry) {
        return switch (Objects.requireNonNullElse(entry.resolution(), entry.state())) {
            case "MERGED" -> new ChecklistItem("good", "merged", "", "");
            case "ABORTED", "OPEN" -> new ChecklistItem("", "unfinished: run it again", "", "");
            case "LOST" -> new ChecklistItem("bad", "differs between the sites", "", "");
            case "UNSEEN" -> new ChecklistItem("warn", "being replicated", "", "");
            default -> new ChecklistItem("warn", "only at the lost site", "", "");
        };
    }

    /** The first suspended clients, critical ones first. */
    public static List<StatusView.ClientState> suspendedClients(StatusView status) {
        return status.clients().stream()
                .filter(client -> client.state().equals("SUSPENDED"))
                .sorted(Comparator.comparing(client -> !client.category().equals("critical")))
                .limit(20)
                .toList();
    }
}
