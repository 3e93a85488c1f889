package io.holdfast.node.console.overview;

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
        List<JobView> running,
        List<StoreForecast> stores,
        Optional<List<OutlookView.Rehearsal>> rehearsals,
        boolean seesAll,
        List<String> unknown) {
    private static final int NEEDS = 6;
    private static final String REHEARSALS = "/dr#rehearsals";
    private static final String TAKEOVER = "DR takes over in";

    /**
     * One of the numbers below the title.
     *
     * @param tone of the note: {@code good}, {@code warn}, {@code bad}, {@code soft}
     */
    public record Figure(
            String link, String label, String value, String unit, String tone, String note) {}

    /** A row of the table of outcomes. */
    public record Period(String name, int days, Outcomes outcomes) {}

    /** Summarizes the cluster's health. Never claims safety at both sites while a site or its store is unreachable. */
    public String title() {
        if (!answers(status.activeSite())) {
            return "The active site, " + status.activeSite() + ", does not answer";
        }
        if (status.mode().equals("DR")) {
            return "The cluster runs from the DR site";
        }
        if (!isAlone() && !answers("dr")) {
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
        long all = count(_ -> true);
        long well = count(c -> c.newest() != null && (c.atBoth() || isAlone()));
        if (all == 0) {
            return "No client is backed up";
        }
        String who =
                well == 0
                        ? "No client"
                        : well < all
                                ? PageFormat.count(well) + " of " + PageFormat.count(all, "client")
                                : all == 1
                                        ? "Your client"
                                        : "All " + PageFormat.count(all, "client");
        return who
                + (isAlone()
                        ? well == 0
                                ? " has a backup yet"
                                : " can be restored, from this one site only"
                        : well == all
                                ? " can be restored at both sites"
                                : (well <= 1 ? " has its" : " have their")
                                        + " newest backup at both sites")
                + (well == all && !status.needs().isEmpty() ? ", but " + needing() : "");
    }

    private String needing() {
        return PageFormat.count(status.needs().size(), "thing")
                + (status.needs().size() == 1 ? " needs attention" : " need attention");
    }

    public String lead() {
        if (status.mode().equals("DR") && answers("dr")) {
            return (answers("local") ? "Local answers. " : "")
                    + "Backed up here: "
                    + PageFormat.count(inState("ACTIVE"), "client")
                    + ". Suspended: "
                    + PageFormat.count(inState("SUSPENDED"))
                    + ".";
        }
        if (!status.needs().isEmpty()) {
            return ActionItem.plain(status.needs().getFirst().what()) + ".";
        }
        if (history.isPresent() && count(_ -> true) == 0) {
            return "There is no client in use that you may see.";
        }
        long never = count(c -> c.newest() == null);
        if (never > 0) {
            return PageFormat.count(never, "client")
                    + (never == 1 ? " has" : " have")
                    + " no backup to restore from.";
        }
        return isAlone()
                ? "Add a DR site so that backups survive the loss of this one."
                : "Nothing needs attention.";
    }

    /** Returns the key figures below the title, at most four. */
    public List<Figure> figures() {
        List<Figure> figures = new ArrayList<>(List.of(risk()));
        periods().stream()
                .limit(1)
                .map(Period::outcomes)
                .forEach(day ->
                        figures.add(
                                new Figure(
                                        "/jobs?days=1",
                                        "Good backups, 24 hours",
                                        PageFormat.count(day.good()),
                                        "of " + PageFormat.count(day.due()),
                                        day.failed() + day.missed() > 0 ? "warn" : "soft",
                                        PageFormat.count(day.failed())
                                                + " failed, "
                                                + PageFormat.count(day.missed())
                                                + " missed"
                                                + cancelled(day))));
        if (!isAlone() && !status.mode().equals("DR")) {
            figures.add(rehearsed());
        }
        if (history.isPresent()) {
            long troubled = count(c -> c.trouble() != null);
            figures.add(
                    new Figure(
                            troubled == 0 ? "/clients" : "/clients?show=attention",
                            "Have a good backup",
                            PageFormat.count(count(c -> c.newest() != null)),
                            "of " + PageFormat.count(count(_ -> true), "client"),
                            troubled == 0 ? "soft" : "warn",
                            (troubled == 0 ? "none" : PageFormat.count(troubled))
                                    + (troubled > 1 ? " need" : " needs")
                                    + " attention"));
        }
        return figures;
    }

    private static String cancelled(Outcomes day) {
        return day.cancelled() == 0 ? "" : ", " + PageFormat.count(day.cancelled()) + " cancelled";
    }

    private Figure risk() {
        String label = "At risk if " + status.activeSite() + " is lost now";
        if (isAlone()) {
            return new Figure("/dr", label, "Everything", "", "warn", "there is no second site");
        }
        if (!answers(status.activeSite())) {
            return new Figure(
                    "/dr",
                    label,
                    "Unknown",
                    "",
                    "warn",
                    "no contact for " + PageFormat.span(Math.ceil(status.rpoSeconds())));
        }
        boolean linked = answers("local") && answers("dr");
        boolean sync = linked && status.replication().equals("SYNC");
        int alone = status.unprotectedPieces();
        return new Figure(
                "/dr",
                label,
                PageFormat.span(Math.ceil(status.rpoSeconds())),
                "of changes",
                sync && alone == 0 ? "good" : "warn",
                alone > 0
                        ? PageFormat.count(alone, "backup") + " at one site only"
                        : sync
                                ? "the sites are in sync"
                                : linked
                                        ? "the other site is catching up"
                                        : "the other site is unreachable");
    }

    private Figure rehearsed() {

        if (rehearsals.isEmpty()) {
            return seesAll
                    ? new Figure(
                            REHEARSALS,
                            TAKEOVER,
                            "Unknown",
                            "",
                            "soft",
                            "the rehearsals cannot be read")
                    : new Figure(
                            REHEARSALS,
                            TAKEOVER,
                            "Not shown",
                            "",
                            "soft",
                            "rehearsals require access to all clients");
        }
        List<OutlookView.Rehearsal> all = rehearsals.get();
        if (all.isEmpty()) {
            return new Figure(REHEARSALS, TAKEOVER, "Unknown", "", "soft", "never rehearsed");
        }
        return rehearsed(all.getFirst());
    }

    /** Shows the rehearsal's coverage with its time, since a fast failover may still serve no client. */
    static Figure rehearsed(OutlookView.Rehearsal last) {
        Long millis = last.rto().writable();
        Moment at = last.started();
        RehearsalCoverage coverage = last.coverage();
        if (millis == null || at == null || last.verdict() == RehearsalView.Verdict.FAILED) {
            return new Figure(
                    REHEARSALS, TAKEOVER, "Unknown", "", "bad", "the last rehearsal failed");
        }
        boolean covered =
                coverage != null
                        && coverage.restored() > 0
                        && coverage.backedUp() == coverage.clients();
        return new Figure(
                REHEARSALS,
                TAKEOVER,
                PageFormat.span(millis / 1e3),
                "measured",
                covered ? "soft" : "warn",
                "rehearsed on "
                        + PageFormat.date(at)
                        + (coverage == null ? "" : ": " + coverage.text()));
    }

    /** Returns the backup outcomes of the last day, week and month; empty if unknown. */
    public List<Period> periods() {
        return history.filter(h -> h.unknown() == null)
                .map(h ->
                        List.of(
                                new Period("24 hours", 1, h.last24h()),
                                new Period("7 days", 7, h.last7d()),
                                new Period("30 days", 30, h.total())))
                .orElse(List.of());
    }

    public List<Problem> needs() {
        return fold(status.needs());
    }

    /** @param similarCount how many more problems of this kind have no line of their own */
    public record Problem(ActionItem item, boolean critical, int more) {}

    /** Lists the problems, worst first. If there are too many, each kind gets one line, so that repeats do not hide other kinds. */
    static List<Problem> fold(List<StatusView.Need> needs) {
        return needs.stream()
                .sorted(NeedSeverity.WORST_FIRST)
                .collect(
                        Collectors.groupingBy(
                                need -> needs.size() > NEEDS ? need.kind() : need.line(),
                                LinkedHashMap::new,
                                Collectors.toList()))
                .values()
                .stream()
                .limit(NEEDS)
                .map(same ->
                        new Problem(
                                ActionItem.of(same.getFirst()),
                                NeedSeverity.isCritical(same.getFirst().kind()),
                                same.size() - 1))
                .toList();
    }

    /** Returns the days of the chart, oldest first. */
    public List<HistoryView.Day> days() {
        return history.map(HistoryView::days).orElse(List.of());
    }

    public static long noon(HistoryView.Day day) {
        return LocalDate.parse(day.date()).atTime(12, 0).toEpochSecond(ZoneOffset.UTC);
    }

    private boolean isAlone() {
        return status.replication().equals("NONE");
    }

    private boolean answers(String site) {
        return status.members().stream()
                .anyMatch(member -> member.site().equals(site) && member.reachable());
    }

    private long inState(String state) {
        return status.clients().stream().filter(client -> client.state().equals(state)).count();
    }

    private long count(Predicate<HistoryView.Client> which) {
        return history.stream()
                .flatMap(h -> h.clients().stream())
                .filter(c -> !c.retired())
                .filter(which)
                .count();
    }
}
