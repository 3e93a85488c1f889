package io.holdfast.standard;

import java.time.Duration;
import java.time.LocalTime;
import java.time.ZonedDateTime;

/**
 * The hours in which the backups of a schedule begin, as in {@code 22:00-06:00}. A backup that has begun goes on after them.
 *
 * @param opens in the schedule's zone
 * @param closes on the next day, unless it is later than {@code opens}
 */
public record BackupWindow(LocalTime opens, LocalTime closes) {
    private static final String TIME = "([01][0-9]|2[0-3]):[0-5][0-9]";

    /** Reads {@code HH:MM-HH:MM}. @throws FormatException for anything else */
    public static BackupWindow parse(String text) {
        if (!text.matches(TIME + "-" + TIME)) {
            throw new FormatException("window", text, 0, "HH:MM-HH:MM, as in 22:00-06:00");
        }
        return new BackupWindow(
                LocalTime.parse(text.substring(0, 5)), LocalTime.parse(text.substring(6)));
    }

    /** When the window closes that has opened at this time. */
    public ZonedDateTime end(ZonedDateTime opened) {
        return opened.toLocalDate()
                .plusDays(closes.isAfter(opens) ? 0 : 1)
                .atTime(closes)
                .atZone(opened.getZone());
    }

    /** How long it is open on a day without a change of the clocks. */
    public Duration length() {
        return Duration.between(opens, closes).plusDays(closes.isAfter(opens) ? 0 : 1);
    }

    @Override
    public String toString() {
        return opens + "-" + closes;
    }
}
