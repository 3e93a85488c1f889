package io.holdfast.node.console.backups;

import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;

/** The model of the job list. */
public record JobsPage(ListFilters query, JobSearchApi.Found found) {
    private static final long HOUR_MICROS = 3_600_000_000L;

    static JobsPage of(ConsoleRequest visit) {
        ListFilters query =
                ListFilters.of(
                        visit, "/jobs", "q", "client", "kind", "outcome", "days", "hour", "skip");
        long hour = hour(query);
        var search =
                new JobSearchApi.Search(
                        query.given("q"),
                        query.given("client"),
                        query.given("kind"),
                        query.given("outcome"),
                        hour > 0
                                ? hour
                                : visit.now().toEpochMilli() * 1000
                                        - days(query) * 24 * HOUR_MICROS,
                        hour > 0 ? Long.valueOf(hour + HOUR_MICROS) : null,
                        query.skip());
        return new JobsPage(
                query,
                visit.recent(
                                query.toString(),
                                Duration.ofMillis(500),
                                api -> api.searchJobs(search))
                        .value());
    }

    private static long hour(ListFilters query) {
        return query.number("hour", 0, Long.MAX_VALUE / 2);
    }

    private static long days(ListFilters query) {
        return Math.max(1, query.number("days", 1, HistoryApi.Period.MOST_DAYS));
    }

    public long days() {
        return days(query);
    }

    /** Describes the period that the list covers. */
    public String period() {
        if (hour(query) > 0) {
            return "in the hour from " + PageFormat.date(Moment.of(hour(query)));
        }
        Moment since = found.keptSince();
        return since != null
                ? "since " + PageFormat.date(since)
                : days() == 1 ? "in the last 24 hours" : "in the last " + days() + " days";
    }

    public int all() {
        return found.outcomes().values().stream().mapToInt(n -> n).sum();
    }

    public String title() {
        String jobs =
                query.given("q") == null
                                && query.given("client") == null
                                && query.given("kind") == null
                        ? "job"
                        : "matching job";
        int failed = found.count("failed");
        return (all() == 0
                        ? "No " + jobs
                        : failed == 0
                                ? "No " + jobs + " failed"
                                : PageFormat.count(failed)
                                        + " of "
                                        + PageFormat.count(all(), jobs)
                                        + " failed")
                + " "
                + period();
    }

    /** Returns the height of an hour's bar in the chart, from 1 to 34. */
    public int height(JobSearchApi.Hour hour) {
        return 1
                + 33
                        * hour.jobs()
                        / found.hours().stream()
                                .mapToInt(JobSearchApi.Hour::jobs)
                                .reduce(1, Math::max);
    }
}
