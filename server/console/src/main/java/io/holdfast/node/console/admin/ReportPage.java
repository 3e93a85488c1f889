package io.holdfast.node.console.admin;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RpoDay;
import io.holdfast.web.page.PageLinks;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The model of the Report page. Pure.
 *
 * @param groups the groups to choose from
 * @param report null if it could not be created
 * @param error why the report is missing
 */
public record ReportPage(
        AdminReportReader.Scope scope,
        List<String> groups,
        @Nullable AdminReport report,
        @Nullable ApiException error) {
    public static final int MAX_MISSES_LISTED = 40;
    private static final int MAX_DAYS_LISTED = 31;

    /** The periods to choose from, in days. */
    public List<Integer> periods() {
        return Stream.of(1, 7, 30, 90, 365, 1096, scope.days())
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns a link to {@code path} with this page's period and group. */
    public String linkTo(String path) {
        return PageLinks.to(path, "days", scope.days(), "group", scope.group());
    }

    /** Returns the equivalent {@code holdfast} command. */
    public String command() {
        String days = Integer.toString(scope.days());
        String group = scope.group();
        return group == null
                ? PageLinks.command("report", "--period", days + "d")
                : PageLinks.command("report", "--period", days + "d", "--group", group);
    }

    /** The tests in a sentence, since they are what a reader looks for first. */
    public String recoveriesHeadline() {
        RecoveryHistory history = report == null ? null : report.recoveries();
        if (history == null || (history.unknown() != null && history.events().isEmpty())) {
            return "Tests and recoveries cannot be shown";
        }
        List<RecoveryEvent> trials =
                history.events().stream().filter(RecoveryText::isTrial).toList();
        long missed =
                history.events().stream().filter(RecoveryText::missesTarget).count();
        long warned = trials.stream()
                .filter(event -> event.result() == RecoveryEvent.Result.WARNINGS)
                .count();
        return (trials.isEmpty()
                        ? "Nothing was tested"
                        : "%d of %s passed"
                                .formatted(
                                        trials.stream()
                                                .filter(event -> event.result().succeeded())
                                                .count(),
                                        Counts.of(trials.size(), "test or rehearsal", "tests and rehearsals")))
                + (warned == 0 ? "" : ", " + warned + " with warnings")
                + (missed == 0 ? "" : "; an RPO or RTO was missed " + (missed == 1 ? "once" : missed + " times"));
    }

    /** The CSS class of a result; what went well is quiet. */
    public static @Nullable String tone(RecoveryEvent.Result result) {
        return switch (result) {
            case COMPLETE -> null;
            case WARNINGS, NOT_TESTED, CANCELLED -> "warn";
            case FAILED -> "bad";
        };
    }

    private List<RpoDay> rpoDays() {
        RecoveryHistory history = report == null ? null : report.recoveries();
        return history == null ? List.of() : history.rpoDays();
    }

    public List<RpoChart> rpoCharts() {
        return report == null
                ? List.of()
                : RpoChart.of(rpoDays(), LocalDate.ofInstant(report.until().toInstant(), ZoneOffset.UTC));
    }

    /** The newest days on which a target was missed, each with that target. */
    public List<Map.Entry<String, RpoDay.Target>> rpoMisses() {
        return rpoDays().reversed().stream()
                .flatMap(day -> day.targets().stream()
                        .filter(target -> target.missed() > 0)
                        .map(target -> Map.entry(day.date(), target)))
                .limit(MAX_MISSES_LISTED)
                .toList();
    }

    public boolean isGroupedByMonth() {
        return scope.days() > MAX_DAYS_LISTED;
    }

    /** The outcomes of each day or month from the first with a backup due, oldest first. */
    public Map<String, Outcomes> outcomesByPeriod() {
        List<HistoryView.Day> days = report == null ? List.of() : report.days();
        return days.stream()
                .dropWhile(day -> day.outcomes().due() == 0)
                .collect(Collectors.toMap(
                        day -> isGroupedByMonth() ? day.date().substring(0, 7) : day.date(),
                        HistoryView.Day::outcomes,
                        Outcomes::plus,
                        TreeMap::new));
    }
}
