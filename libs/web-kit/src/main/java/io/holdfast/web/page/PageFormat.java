package io.holdfast.web.page;

import io.holdfast.node.api.Moment;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/** Formats numbers and times for pages. Times are in the node's zone. */
public final class PageFormat {
    private static final long MINUTE = 60;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;
    private static final DateTimeFormatter DATE = format("d MMM uuuu, HH:mm");
    private static final DateTimeFormatter EXACT = format("uuuu-MM-dd HH:mm:ss z");
    private static final DateTimeFormatter CLOCK = format("HH:mm:ss z");

    private PageFormat() {}

    private static DateTimeFormatter format(String pattern) {
        return DateTimeFormatter.ofPattern(pattern, Locale.ENGLISH)
                .withZone(ZoneId.systemDefault());
    }

    /** Formats a number as in {@code 12,345}; a negative one as {@code unknown}. */
    public static String count(long number) {
        return number < 0 ? "unknown" : String.format(Locale.ROOT, "%,d", number);
    }

    /** Formats a count with its noun, as in {@code 1 client} or {@code 2 clients}. */
    public static String count(long number, String noun) {
        return count(number) + " " + noun + (number == 1 ? "" : "s");
    }

    /** Formats a duration as in {@code 2.9 s}, {@code 6 h 22 min} or {@code 19 days}. */
    public static String span(double seconds) {
        long whole = Math.round(Math.max(0, seconds));
        if (seconds > 0 && seconds < 10 && seconds != (double) whole) {
            return String.format(Locale.ROOT, "%.1f s", seconds);
        }
        if (whole < HOUR) {
            return whole < 2 * MINUTE ? whole + " s" : whole / MINUTE + " min";
        }
        long minutes = whole % HOUR / MINUTE;
        return whole >= 2 * DAY
                ? count(whole / DAY, "day")
                : whole / HOUR + " h" + (minutes == 0 ? "" : " " + minutes + " min");
    }

    /** Within a day {@code 6 min ago} or {@code in 2 h}, else {@code 3 Dec 2026, 22:00}. */
    public static String when(Moment at, Instant now) {
        long ago = Duration.between(instant(at), now).toSeconds();
        if (Math.abs(ago) >= DAY) {
            return date(at);
        }
        return Math.abs(ago) < 5
                ? "just now"
                : ago > 0 ? span((double) ago) + " ago" : "in " + span((double) -ago);
    }

    /** Formats a time as in {@code 3 Dec 2026, 22:00}. */
    public static String date(Moment at) {
        return DATE.format(instant(at));
    }

    /** Formats a time as in {@code 2026-12-03 22:00:00 CET}. */
    public static String exact(Moment at) {
        return EXACT.format(instant(at));
    }

    /** Formats a time as in {@code 22:00:00 CET}. */
    public static String clock(Instant at) {
        return CLOCK.format(at);
    }

    public static Instant instant(Moment at) {
        return Instant.EPOCH.plus(at.micros(), ChronoUnit.MICROS);
    }
}
