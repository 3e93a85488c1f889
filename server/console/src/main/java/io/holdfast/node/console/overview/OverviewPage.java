package io.holdfast.node.console.overview;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NeedSeverity;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.RehearsalCoverage;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StoreForecast;
import io.holdfast.node.console.ActionItem;
import io.holdfast.web.page.PageFormat;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The model of the console's home page. Pure.
 *
 * @param history the last 30 days; empty if unavailable
 * @param runningJobs the newest open jobs
 * @param rehearsals newest first; empty if unavailable or hidden from this user
 * @param canViewAll whether the user may see the whole cluster
 * @param errors why parts are missing
 */
public record OverviewPage(
        StatusView status,
        Optional<HistoryView> history,
        List<JobView> runningJobs,
        List<StoreForecast> stores,
        Optional<List<OutlookView.Rehearsal>> rehearsals,
        boolean canViewAll,
        List<String> errors) {
    private static final int MAX_PROBLEMS = 6;
    private static final String REHEARSALS_LINK = "/dr#rehearsals";
    private static final String TAKEOVER_LABEL = "DR takes over in";

    /**
     * One of the numbers below the title.
     *
     * @param tone of the note: {@code good}, {@code warn}, {@code bad}, {@code soft}
     */
    public record Figure(String link, String label, String value, String unit, String tone, String note) {}

    /** A row of the table of outcomes. */
    public record Period(String name, int days, Outcomes outcomes) {}

    /** Summarizes the cluster's health. Never claims safety at both sites while a site or its store is unreachable. */
    public String title() {
        if (!isReachable(status.activeSite())) {
            return "The active site, " + status.activeSite() + ", does not answer";
        }
        if (status.mode().equals("DR")) {
            return "The cluster runs from the DR site"
                    + (status.needs().isEmpty() ? "" : ", and " + attentionSummary());
        }
        if (!isSingleSite() && !isReachable("dr")) {
            return "The DR site does not answer: new backups are at one site only";
        }
        Optional<StatusView.Store> silent =
                status.stores().stream().filter(store -> !store.reachable()).findFirst();
        if (silent.isPresent()) {
            return "The storage at " + silent.get().site() + " does not answer";
        }
        if (history.isEmpty()) {
            return "Node " + status.node() + " cannot report the clients' status";
        }
        long all = countClients(_ -> true);
        long healthy = countClients(c -> c.newest() != null && (c.atBoth() || isSingleSite()));
        if (all == 0) {
            return "No client is backed up";
        }
        String who = healthy == 0
                ? "No client"
                : healthy < all
                        ? PageFormat.count(healthy) + " of " + PageFormat.count(all, "client")
                        : all == 1 ? "Your client" : "All " + PageFormat.count(all, "client");
        return who
                + (isSingleSite()
                        ? healthy == 0 ? " has a backup yet" : " can be restored, from this one site only"
                        : healthy == all
                                ? " can be restored at both sites"
                                : (healthy <= 1 ? " has its" : " have their") + " newest backup at both sites")
                + (healthy == all && !status.needs().isEmpty() ? ", but " + attentionSummary() : "");
    }

    private String attentionSummary() {
        return Counts.of(status.needs().size(), "thing needs", "things need") + " attention";
    }

    public String subtitle() {
        if (status.mode().equals("DR") && isReachable("dr")) {
            return "%s%sBacked up here: %s. Suspended: %s."
                    .formatted(
                            status.needs().stream()
                                    .filter(need -> need.kind().equals("plan-stopped"))
                                    .findFirst()
                                    .map(need -> "The run of " + need.subject() + " has stopped. ")
                                    .orElse(""),
                            isReachable("local") ? "Local answers. " : "",
                            PageFormat.count(countClientsInState("ACTIVE"), "client"),
                            PageFormat.count(countClientsInState("SUSPENDED")));
        }
        if (!status.needs().isEmpty()) {
            return ActionItem.toPageText(status.needs().getFirst().what()) + ".";
        }
        if (history.isPresent() && countClients(_ -> true) == 0) {
            return "There is no client in use that you may see.";
        }
        long never = countClients(c -> c.newest() == null);
        if (never > 0) {
            return Counts.of(never, "client has", "clients have") + " no backup to restore from.";
        }
        if (isSingleSite()) {
            return "Add a DR site so that backups survive the loss of this one.";
        }
        if (!isReachable(status.activeSite())) {
            return "This node cannot know what needs attention.";
        }
        return notes().isEmpty()
                ? "Nothing needs attention."
                : notes().getFirst().text() + ".";
    }

    public List<ActionItem> notes() {
        return ActionItem.ofNotes(status, canViewAll);
    }

    /** Returns the key figures below the title, at most four. */
    public List<Figure> figures() {
        List<Figure> figures = new ArrayList<>(List.of(riskFigure()));
        if (!periods().isEmpty()) {
            Outcomes day = periods().getFirst().outcomes();
            figures.add(new Figure(
                    "/jobs?days=1",
                    "Successful, 24 hours",
                    PageFormat.count(day.good()),
                    "of " + PageFormat.count(day.due()),
                    day.failed() + day.missed() > 0 ? "warn" : "soft",
                    "%s failed, %s missed%s"
                            .formatted(
                                    PageFormat.count(day.failed()),
                                    PageFormat.count(day.missed()),
                                    cancelledSuffix(day))));
        }
        if (!isSingleSite() && !status.mode().equals("DR")) {
            figures.add(rehearsalFigure());
        }
        if (history.isPresent()) {
            long troubled = countClients(c -> c.trouble() != null);
            figures.add(new Figure(
                    troubled == 0 ? "/clients" : "/clients?show=attention",
                    "Have a successful backup",
                    PageFormat.count(countClients(c -> c.newest() != null)),
                    "of " + PageFormat.count(countClients(_ -> true), "client"),
                    troubled == 0 ? "soft" : "warn",
                    (troubled == 0 ? "none" : PageFormat.count(troubled))
                            + (troubled > 1 ? " need" : " needs")
                            + " attention"));
        }
        return figures;
    }

    private static String cancelledSuffix(Outcomes day) {
        return day.cancelled() == 0 ? "" : ", " + PageFormat.count(day.cancelled()) + " cancelled";
    }

    private Figure riskFigure() {
        String label = "At risk if " + status.activeSite() + " is lost now";
        if (isSingleSite()) {
            return new Figure("/dr", label, "Everything", "", "warn", "there is no second site");
        }
        if (!isReachable(status.activeSite())) {
            return new Figure(
                    "/dr",
                    label,
                    "Unknown",
                    "",
                    "warn",
                    "no contact for " + PageFormat.duration(Math.ceil(status.rpoSeconds())));
        }
        boolean linked = isReachable("local") && isReachable("dr");
        boolean sync = linked && status.replication().equals("SYNC");
        int alone = status.unprotectedPieces();
        return new Figure(
                "/dr",
                label,
                PageFormat.duration(Math.ceil(status.rpoSeconds())),
                "of changes",
                sync && alone == 0 ? "good" : "warn",
                alone > 0
                        ? PageFormat.count(alone, "backup") + " at one site only"
                        : sync
                                ? "the sites are in sync"
                                : linked ? "the other site is catching up" : "the other site is unreachable");
    }

    private Figure rehearsalFigure() {

        if (rehearsals.isEmpty()) {
            return canViewAll
                    ? unmeasuredTakeover("Unknown", "soft", "the rehearsals cannot be read")
                    : unmeasuredTakeover("Not shown", "soft", "rehearsals require access to all clients");
        }
        List<OutlookView.Rehearsal> all = rehearsals.get();
        if (all.isEmpty()) {
            return unmeasuredTakeover("Unknown", "soft", "never rehearsed");
        }
        return rehearsalFigure(all.getFirst());
    }

    /** Shows the rehearsal's coverage with its time, since a fast failover may still serve no client. */
    static Figure rehearsalFigure(OutlookView.Rehearsal last) {
        Long millis = last.rto().writable();
        Moment at = last.started();
        RehearsalCoverage coverage = last.coverage();
        if (millis == null || at == null || last.verdict() == RehearsalView.Verdict.FAILED) {
            return unmeasuredTakeover("Unknown", "bad", "the last rehearsal failed");
        }
        boolean covered = coverage != null && coverage.restored() > 0 && coverage.backedUp() == coverage.clients();
        return new Figure(
                REHEARSALS_LINK,
                TAKEOVER_LABEL,
                PageFormat.duration(millis / 1e3),
                "measured",
                covered ? "soft" : "warn",
                "rehearsed on " + PageFormat.date(at) + (coverage == null ? "" : "; " + coverage.text()));
    }

    /** Returns the backup outcomes of the last day, week and month; empty if unknown. */
    public List<Period> periods() {
        return history.filter(h -> h.unknown() == null)
                .map(h -> List.of(
                        new Period("24 hours", 1, h.last24h()),
                        new Period("7 days", 7, h.last7d()),
                        new Period("30 days", 30, h.total())))
                .orElse(List.of());
    }

    public List<Problem> topProblems() {
        return groupProblems(status.needs());
    }

    /** @param similarCount how many more problems of this kind have no line of their own */
    public record Problem(ActionItem item, boolean critical, int similarCount) {}

    /** Lists the problems, worst first. If there are too many, each kind gets one line, so that repeats do not hide other kinds. */
    static List<Problem> groupProblems(List<StatusView.Need> needs) {
        return needs.stream()
                .sorted(NeedSeverity.WORST_FIRST)
                .collect(Collectors.groupingBy(
                        need -> needs.size() > MAX_PROBLEMS ? need.kind() : need.line(),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .values()
                .stream()
                .limit(MAX_PROBLEMS)
                .map(same -> new Problem(
                        ActionItem.of(same.getFirst()),
                        NeedSeverity.isCritical(same.getFirst().kind()),
                        same.size() - 1))
                .toList();
    }

    /** Returns the days of the chart, oldest first. */
    public List<HistoryView.Day> days() {
        return history.map(HistoryView::days).orElse(List.of());
    }

    public static long noonEpochSeconds(HistoryView.Day day) {
        return LocalDate.parse(day.date()).atTime(12, 0).toEpochSecond(ZoneOffset.UTC);
    }

    private boolean isSingleSite() {
        return status.replication().equals("NONE");
    }

    private boolean isReachable(String site) {
        return status.members().stream().anyMatch(member -> member.site().equals(site) && member.reachable());
    }

    private long countClientsInState(String state) {
        return status.clients().stream()
                .filter(client -> client.state().equals(state))
                .count();
    }

    private long countClients(Predicate<HistoryView.Client> filter) {
        return history.stream()
                .flatMap(h -> h.clients().stream())
                .filter(c -> !c.retired())
                .filter(filter)
                .count();
    }

    private static Figure unmeasuredTakeover(String value, String tone, String reason) {
        return new Figure(REHEARSALS_LINK, TAKEOVER_LABEL, value, "", tone, reason);
    }
}
