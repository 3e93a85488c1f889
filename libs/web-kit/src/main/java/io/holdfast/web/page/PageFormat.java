package io.holdfast.web.page;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Moment;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Formats numbers and times for pages. Times are in the node's zone. */
public final class PageFormat {
    private static final long SECONDS_PER_MINUTE = 60;
    private static final long SECONDS_PER_HOUR = 60 * SECONDS_PER_MINUTE;
    private static final long SECONDS_PER_DAY = 24 * SECONDS_PER_HOUR;
    private static final DateTimeFormatter DATE_FORMAT = formatter("d MMM uuuu, HH:mm");
    private static final DateTimeFormatter TIMESTAMP_FORMAT = formatter("uuuu-MM-dd HH:mm:ss z");
    private static final DateTimeFormatter TIME_OF_DAY_FORMAT = formatter("HH:mm:ss z");

    private PageFormat() {}

    private static DateTimeFormatter formatter(String pattern) {
        return DateTimeFormatter.ofPattern(pattern, Locale.ENGLISH).withZone(ZoneId.systemDefault());
    }

    /** Formats a number as in {@code 12,345}; a negative one as {@code unknown}. */
    public static String count(long number) {
        return number < 0 ? "unknown" : String.format(Locale.ROOT, "%,d", number);
    }

    /** Formats a count with its noun, as in {@code 1 client} or {@code 2 clients}. */
    public static String count(long number, String noun) {
        return Counts.of(number, noun);
    }

    /** Formats a duration as in {@code 2.9 s}, {@code 6 h 22 min} or {@code 19 days}. */
    public static String duration(double seconds) {
        long whole = Math.round(Math.max(0, seconds));
        if (seconds > 0 && seconds < 10 && seconds != (double) whole) {
            return String.format(Locale.ROOT, "%.1f s", seconds);
        }
        if (whole < SECONDS_PER_HOUR) {
            return whole < 2 * SECONDS_PER_MINUTE ? whole + " s" : whole / SECONDS_PER_MINUTE + " min";
        }
        long minutes = whole % SECONDS_PER_HOUR / SECONDS_PER_MINUTE;
        return whole >= 2 * SECONDS_PER_DAY
                ? count(whole / SECONDS_PER_DAY, "day")
                : whole / SECONDS_PER_HOUR + " h" + (minutes == 0 ? "" : " " + minutes + " min");
    }

    /** Within a day {@code 6 min ago} or {@code in 2 h}, else {@code 3 Dec 2026, 22:00}. */
    public static String relativeTime(Moment at, Instant now) {
        long ago = Duration.between(toInstant(at), now).toSeconds();
        if (Math.abs(ago) >= SECONDS_PER_DAY) {
            return date(at);
        }
        return Math.abs(ago) < 5
                ? "just now"
                : ago > 0 ? duration((double) ago) + " ago" : "in " + duration((double) -ago);
    }

    /** Formats a time as in {@code 3 Dec 2026, 22:00}. */
    public static String date(Moment at) {
        return DATE_FORMAT.format(toInstant(at));
    }

    /** Formats a time as in {@code 2026-12-03 22:00:00 CET}. */
    public static String timestamp(Moment at) {
        return TIMESTAMP_FORMAT.format(toInstant(at));
    }

    /** Formats a time as in {@code 22:00:00 CET}. */
    public static String timeOfDay(Instant at) {
        return TIME_OF_DAY_FORMAT.format(at);
    }

    public static Instant toInstant(Moment at) {
        return at.toInstant();
    }
}
