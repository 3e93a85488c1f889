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
 * A report on the jobs of some systems in a period. Pure, once it is made.
 *
 * @param systems all that could be chosen
 * @param chosen the id of one of them; empty for all
 * @param first day of UTC
 * @param days how many, today the last
 * @param lines the systems that it is about
 * @param byDay of these together; only days that have jobs
 * @param verdicts of one system all, else the newest of each
 * @param complete whether the portal has heard of all their jobs
 */
public record BackupReport(
        List<OwnerApi.Owned> systems,
        String chosen,
        LocalDate first,
        int days,
        List<Line> lines,
        List<JobStats> byDay,
        List<OwnerApi.Verdict> verdicts,
        boolean complete) {
    /** The periods that are offered, in days. */
    public static final List<Integer> PERIODS = List.of(30, 90, 365, 730, 1826, 3652);

    /** Of so many days, and of so many systems, each day is drawn. */
    static final int DRAWN_DAYS = 366;

    static final int DRAWN_SYSTEMS = 24;

    /** One system; {@code strip} is empty where its days are not drawn. */
    public record Line(OwnerApi.Owned system, JobStats sum, String strip) {}

    /** A period in words. */
    public static String period(int days) {
        return days < 365 ? days + " days" : days == 365 ? "year" : days / 365 + " years";
    }

    /** Its last day. */
    public LocalDate last() {
        return first.plusDays(days - 1L);
    }

    /** Of all its systems. */
    public JobStats total() {
        return byDay.stream().reduce(JobStats.NONE, JobStats::plus);
    }

    /** Whether its parts are years, and not months. */
    public boolean isLong() {
        return days > DRAWN_DAYS;
    }

    /** Each month or year that has jobs, as in {@code 2026-12}; oldest first. */
    public Map<String, JobStats> parts() {
        return byDay.stream()
                .collect(
                        Collectors.groupingBy(
                                day ->
                                        LocalDate.ofEpochDay(day.about())
                                                .toString()
                                                .substring(0, isLong() ? 4 : 7),
                                TreeMap::new,
                                Collectors.reducing(JobStats.NONE, JobStats::plus)));
    }

    /** How long some jobs took on average; a dash for none. */
    public static String mean(long millis, long jobs) {
        return jobs == 0 ? "-" : PageFormat.span(Math.max(100, millis / jobs) / 1e3);
    }

    /** One line for each day. */
    String csv() {
        Map<Long, JobStats> known = Maps.uniqueIndex(byDay, JobStats::about);
        return first.datesUntil(first.plusDays(days))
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
                .collect(
                        Collectors.joining(
                                "",
                                "day,good,at_both_sites,with_warnings,failed,missed,cancelled,stored_bytes,largest_backup_bytes,backup_millis,restores,failed_restores,restored_bytes,restore_millis\r\n",
                                ""));
    }
}
