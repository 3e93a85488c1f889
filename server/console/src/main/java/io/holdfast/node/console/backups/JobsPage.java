package io.holdfast.node.console.backups;

import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Micros;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;

/** The model of the job list. */
public record JobsPage(ListFilters filters, JobSearchApi.Found results) {
    private static final long HOUR_MICROS = 3_600_000_000L;

    static JobsPage of(ConsoleRequest request) {
        ListFilters filters =
                ListFilters.of(request, "/jobs", "q", "client", "kind", "outcome", "days", "hour", "skip");
        long hour = selectedHourMicros(filters);
        var search = new JobSearchApi.Search(
                filters.textOrNull("q"),
                filters.textOrNull("client"),
                filters.textOrNull("kind"),
                filters.textOrNull("outcome"),
                hour > 0 ? hour : Micros.of(request.now()) - requestedDays(filters) * 24 * HOUR_MICROS,
                hour > 0 ? Long.valueOf(hour + HOUR_MICROS) : null,
                filters.offset());
        return new JobsPage(
                filters, request.cached(filters.toString(), Duration.ofMillis(500), api -> api.searchJobs(search)));
    }

    private static long selectedHourMicros(ListFilters filters) {
        return filters.number("hour", 0, Long.MAX_VALUE / 2);
    }

    private static long requestedDays(ListFilters filters) {
        return Math.max(1, filters.number("days", 1, HistoryApi.Period.MOST_DAYS));
    }

    public long requestedDays() {
        return requestedDays(filters);
    }

    /** Describes the period that the list covers. */
    public String periodLabel() {
        if (selectedHourMicros(filters) > 0) {
            return "in the hour from " + PageFormat.date(Moment.of(selectedHourMicros(filters)));
        }
        Moment since = results.keptSince();
        return since != null
                ? "since " + PageFormat.date(since)
                : requestedDays() == 1 ? "in the last 24 hours" : "in the last " + requestedDays() + " days";
    }

    public int totalJobs() {
        return results.outcomes().values().stream().mapToInt(n -> n).sum();
    }

    public String title() {
        String jobs = filters.textOrNull("q") == null
                        && filters.textOrNull("client") == null
                        && filters.textOrNull("kind") == null
                ? "job"
                : "matching job";
        int failed = results.count("failed");
        return (totalJobs() == 0
                        ? "No " + jobs
                        : failed == 0
                                ? "No " + jobs + " failed"
                                : PageFormat.count(failed) + " of " + PageFormat.count(totalJobs(), jobs) + " failed")
                + " "
                + periodLabel();
    }

    /** Returns the height of an hour's bar in the chart, from 1 to 34. */
    public int barHeight(JobSearchApi.Hour hour) {
        return 1
                + 33
                        * hour.jobs()
                        / results.hours().stream()
                                .mapToInt(JobSearchApi.Hour::jobs)
                                .reduce(1, Math::max);
    }
}
