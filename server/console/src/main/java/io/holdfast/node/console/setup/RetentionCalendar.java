package io.holdfast.node.console.setup;

import io.holdfast.chunk.gc.RetentionPlan;
import io.holdfast.standard.Retention;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A calendar of the daily backups that a retention keeps over the last 53 weeks, by the leader's own expiry plan. Pure.
 *
 * @param days oldest first, starting on a Monday
 */
public record RetentionCalendar(List<Day> days) {
    private static final DateTimeFormatter DATE_FORMAT = DateTimeFormatter.ofPattern("d MMMM uuuu", Locale.ENGLISH);
    private static final DateTimeFormatter MONTH_FORMAT = DateTimeFormatter.ofPattern("MMM", Locale.ENGLISH);

    /** Whether one day's backup is kept under the new and the current retention. */
    public record Day(LocalDate date, boolean keptByNew, boolean keptByCurrent) {
        public String cssClass() {
            return keptByNew ? "f-accent" : keptByCurrent ? "f-bad" : "f-none";
        }

        /** Returns the month's name on its first Monday; otherwise an empty string. */
        public String monthLabel() {
            return date.getDayOfWeek() == DayOfWeek.MONDAY && date.getDayOfMonth() <= 7
                    ? MONTH_FORMAT.format(date)
                    : "";
        }
    }

    static RetentionCalendar of(Retention current, Retention proposed, LocalDate today) {
        List<LocalDate> dates = today.with(DayOfWeek.MONDAY)
                .minusWeeks(52)
                .datesUntil(today.plusDays(1))
                .toList();
        Set<Long> keptByCurrent = retainedTimes(current, dates);
        Set<Long> keptByNew = retainedTimes(proposed, dates);
        return new RetentionCalendar(dates.stream()
                .map(d -> new Day(d, keptByNew.contains(toEpochMicros(d)), keptByCurrent.contains(toEpochMicros(d))))
                .toList());
    }

    private static Set<Long> retainedTimes(Retention retention, List<LocalDate> dates) {
        List<RetentionPlan.Piece> pieces = dates.stream()
                .map(d -> new RetentionPlan.Piece(
                        new UUID(0, d.toEpochDay()), "", toEpochMicros(d), retention, false, true, false))
                .toList();
        return RetentionPlan.of(pieces, toEpochMicros(dates.getLast()), true).verdicts().stream()
                .filter(v -> v.action() == RetentionPlan.Action.KEEP)
                .map(v -> v.piece().timeMicros())
                .collect(Collectors.toSet());
    }

    private static long toEpochMicros(LocalDate date) {
        return TimeUnit.DAYS.toMicros(date.toEpochDay());
    }

    public String summary() {
        List<Day> kept = days.stream().filter(Day::keptByNew).toList();
        return "Of a year of daily backups it keeps "
                + (kept.size() == days.size()
                        ? "all."
                        : "%s, the oldest of %s."
                                .formatted(
                                        kept.size(),
                                        DATE_FORMAT.format(kept.getFirst().date())));
    }
}
