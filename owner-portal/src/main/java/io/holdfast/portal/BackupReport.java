package io.holdfast.portal;

import com.google.common.collect.Maps;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.portal.ledger.JobStats;
import io.holdfast.web.page.PageFormat;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * A report on the jobs of some systems in a period. Pure after construction.
 *
 * @param systems all systems that can be selected
 * @param selectedId the selected system's id; empty for all
 * @param firstDay in UTC
 * @param days the length of the period, which ends today
 * @param lines one for each system in the report
 * @param byDay the totals of these systems, for the days that have jobs
 * @param verdicts all verdicts of the selected system; otherwise the newest of each system
 * @param complete whether the portal has received all jobs of these systems
 */
public record BackupReport(
        List<OwnerApi.Owned> systems,
        String selectedId,
        LocalDate firstDay,
        int days,
        List<Line> lines,
        List<JobStats> byDay,
        List<OwnerApi.Verdict> verdicts,
        boolean complete) {
    public static final List<Integer> PERIOD_CHOICES_DAYS = List.of(30, 90, 365, 730, 1826, 3652);

    /** Daily status charts are drawn only up to this many days and {@link #MAX_CHART_SYSTEMS} systems. */
    static final int MAX_CHART_DAYS = 366;

    static final int MAX_CHART_SYSTEMS = 24;

    /** The totals of one system; {@code strip} holds its daily status letters, and is empty if no chart is drawn. */
    public record Line(OwnerApi.Owned system, JobStats sum, String strip) {}

    public static String periodLabel(int days) {
        return days < 365 ? days + " days" : days == 365 ? "year" : days / 365 + " years";
    }

    public LocalDate lastDay() {
        return firstDay.plusDays(days - 1L);
    }

    public JobStats total() {
        return byDay.stream().reduce(JobStats.NONE, JobStats::plus);
    }

    public boolean isGroupedByYear() {
        return days > MAX_CHART_DAYS;
    }

    /** Returns the totals of each month ({@code 2026-12}) or year that has jobs, oldest first. */
    public Map<String, JobStats> statsByPeriod() {
        return byDay.stream()
                .collect(Collectors.groupingBy(
                        day -> LocalDate.ofEpochDay(day.about()).toString().substring(0, isGroupedByYear() ? 4 : 7),
                        TreeMap::new,
                        Collectors.reducing(JobStats.NONE, JobStats::plus)));
    }

    /** Formats the average duration of jobs; a dash if there are none. */
    public static String meanDuration(long millis, long jobs) {
        return jobs == 0 ? "-" : PageFormat.duration(Math.max(100, millis / jobs) / 1e3);
    }

    /** Returns the report as CSV, one line for each day. */
    String toCsv() {
        Map<Long, JobStats> known = Maps.uniqueIndex(byDay, JobStats::about);
        return firstDay.datesUntil(firstDay.plusDays(days))
                .map(date -> {
                    JobStats s = known.getOrDefault(date.toEpochDay(), JobStats.NONE);
                    return LongStream.of(
                                    s.good(),
                                    s.atBoth(),
                                    s.warned(),
                                    s.failed(),
                                    s.missed(),
                                    s.cancelled(),
                                    s.storedBytes(),
                                    s.largestBytes(),
                                    s.backupMillis(),
                                    s.restores(),
                                    s.restoresFailed(),
                                    s.restoredBytes(),
                                    s.restoreMillis())
                            .mapToObj(Long::toString)
                            .collect(Collectors.joining(",", date + ",", "\r\n"));
                })
                .collect(Collectors.joining(
                        "",
                        "day,good,at_both_sites,with_warnings,failed,missed,cancelled,stored_bytes,largest_backup_bytes,backup_millis,restores,failed_restores,restored_bytes,restore_millis\r\n",
                        ""));
    }
}
