package io.holdfast.standard;

import java.time.Duration;
import java.time.LocalTime;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.stream.Stream;

/**
 * The hours in which a schedule's backups may start, as in {@code 22:00-06:00}. Running backups continue past the end.
 *
 * @param opens the start, in the schedule's time zone
 * @param closes the end; on the next day unless it is later than {@code opens}
 */
public record BackupWindow(LocalTime opens, LocalTime closes) {
    /** Reads two times of day with a dash or "to" between them. @throws FormatException for anything else */
    public static BackupWindow parse(String text) {
        String[] ends = ParserSupport.trim(text).split("[-–—−]| to ", -1);
        // In "9-5pm", the 9 could be in either half of the day.
        if (ends.length == 2 && hasAmOrPm(ends[0]) == hasAmOrPm(ends[1])) {
            LocalTime opens = TimeParser.timeOfDay(ends[0]);
            LocalTime closes = TimeParser.timeOfDay(ends[1]);
            if (Stream.of(opens, closes).allMatch(time -> time.equals(time.truncatedTo(ChronoUnit.MINUTES)))) {
                return new BackupWindow(opens, closes);
            }
        }
        throw new FormatException("window", text, "HH:MM-HH:MM, as in 22:00-06:00");
    }

    private static boolean hasAmOrPm(String time) {
        return Letters.lower(time).contains("m");
    }

    /** Returns the closing time of the window that opened at {@code opened}. */
    public ZonedDateTime end(ZonedDateTime opened) {
        return opened.toLocalDate()
                .plusDays(closes.isAfter(opens) ? 0 : 1)
                .atTime(closes)
                .atZone(opened.getZone());
    }

    /** Returns the window's duration, ignoring daylight saving changes. */
    public Duration length() {
        return Duration.between(opens, closes).plusDays(closes.isAfter(opens) ? 0 : 1);
    }

    @Override
    public String toString() {
        return opens + "-" + closes;
    }
}
