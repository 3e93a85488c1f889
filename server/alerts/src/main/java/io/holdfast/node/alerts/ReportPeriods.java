package io.holdfast.node.alerts;

import io.holdfast.node.api.AdminReportReader;
import io.holdfast.replication.state.SentAlerts;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AlertTimes;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;

/**
 * Decides which report an alert has yet to send. The last one that it has sent is a key in its {@link SentAlerts}, such as {@code
 * report: 2026-12-28}, so that every later leader of either site knows it. Pure.
 */
final class ReportPeriods {
    private static final String KEY_PREFIX = "report: ";

    /** Time zones never differ by more than this, so a later key was written by a wrong clock. */
    private static final int MAX_DAYS_AHEAD = 2;

    /** Today counts as a day, so seven would leave out the rest of last Monday. */
    private static final int WEEKLY_REPORT_DAYS = 8;

    private ReportPeriods() {}

    static boolean isReportKey(String key) {
        return key.startsWith(KEY_PREFIX);
    }

    /** Returns the keys of the reports already sent, which the next report's key replaces. */
    static List<String> sentKeys(SentAlerts sentAlerts) {
        return sentAlerts.open().keySet().stream()
                .filter(ReportPeriods::isReportKey)
                .toList();
    }

    /** The key of the report that is due, unless it or a later one was sent. */
    static Optional<String> dueKey(AlertTimes times, SentAlerts sentAlerts, Instant now) {
        String latest = key(LocalDate.ofInstant(now, times.zone()).plusDays(MAX_DAYS_AHEAD));
        return times.reportDue(now)
                .map(ReportPeriods::key)
                .filter(due -> sentKeys(sentAlerts).stream()
                        .noneMatch(key -> key.compareTo(due) >= 0 && key.compareTo(latest) <= 0));
    }

    private static String key(LocalDate day) {
        return KEY_PREFIX + day;
    }

    static AdminReportReader.Scope scope(AlertResource alert, AlertTimes.Report frequency) {
        return new AdminReportReader.Scope(
                frequency == AlertTimes.Report.DAILY ? 1 : WEEKLY_REPORT_DAYS,
                alert.group().orElse(null),
                alert.owner().orElse(null));
    }
}
