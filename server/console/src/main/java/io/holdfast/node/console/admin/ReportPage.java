package io.holdfast.node.console.admin;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Outcomes;
import io.holdfast.web.page.PageLinks;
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
    private static final int MAX_DAYS_LISTED = 31;

    /** The periods to choose from, in days. */
    public List<Integer> periods() {
        return Stream.of(1, 7, 30, 90, 365, scope.days()).distinct().sorted().toList();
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
                ? PageLinks.command("report", "--days", days)
                : PageLinks.command("report", "--days", days, "--group", group);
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
