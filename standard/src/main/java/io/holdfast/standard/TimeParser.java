package io.holdfast.standard;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a point in time as Holdfast, {@code date} and databases print it, or as people type it:
 * {@code 2026-12-19 14:30:05+05:30}, {@code 3 Dec 2026, 22:00}, {@code yesterday 9:00}, {@code 2 hours ago}.
 */
public final class TimeParser {
    private static final int MAX_CHARS = 200;
    private static final Duration MICROSECOND = Duration.ofNanos(1000);
    private static final Pattern TIME_OF_DAY =
            Pattern.compile("(?i)(\\d{1,2})(?:[:.](\\d\\d)(?::(\\d\\d)(?:[.,](\\d{0,9}))?)?)? ?(?:([ap])\\.?m\\.?)?");
    private static final Pattern DATE_TIME = Pattern.compile("(?i)(?:(?<date>.+?)(?:,? (?:at )?|T))??"
            + "(?<time>\\d{1,2}(?::\\d\\d(?<seconds>:\\d\\d(?:[.,](?<fraction>\\d{0,9}))?)?(?: ?[ap]m\\b)?| ?[ap]m\\b))"
            + "(?: ?(?<zone>[-+−a-z].*?))?(?<year> \\d{4})?");

    /** Only unambiguous formats: in 01/02/2026, day and month could be confused. */
    private static final List<String> DATE_PATTERNS = List.of(
            "uuuu-M-d", "uuuu/M/d", "d.M.uuuu", "uuuu年M月d日", "d[.] [MMMM][MMM][ uuuu]", "[MMMM][MMM] d[[,] uuuu]");

    /** The languages in which the portal prints months. */
    private static final List<String> LANGUAGES = List.of("en", "de", "es", "fr", "tr");

    private TimeParser() {}

    /**
     * The span that a time names: a day, a minute, a second or less, as precisely as it was written.
     *
     * @param start its first moment
     * @param length how long it lasts
     * @param isDay whether the text has no time of day
     */
    public record Span(ZonedDateTime start, Duration length, boolean isDay) {
        private Span(ZonedDateTime start, Duration length) {
            this(start, length, false);
        }

        public Instant first() {
            return start.toInstant();
        }

        /** Returns the last microsecond of the span, inclusive. */
        public Instant last() {
            return first().plus(length).minus(MICROSECOND);
        }

        public boolean contains(Instant moment) {
            return !moment.isBefore(first()) && !moment.isAfter(last());
        }

        /** Its second occurrence if the clocks were set back over it; otherwise the same span. */
        public Span repeated() {
            return new Span(start.withLaterOffsetAtOverlap(), length, isDay);
        }
    }

    /**
     * Reads a time. Without a date or a year, it is the most recent such time.
     *
     * @param zone applies unless the text names one
     * @throws FormatException if the text is not a time
     */
    public static Span parse(String text, Instant now, ZoneId zone) {
        if (text.length() > MAX_CHARS) {
            throw invalid(text);
        }
        String typed = ParserSupport.trim(text)
                .replaceFirst("^(\\d{4})(\\d\\d)(\\d\\d)[-T](\\d\\d)(\\d\\d)(\\d\\d)(Z?)$", "$1-$2-$3 $4:$5:$6$7");
        ZonedDateTime here = now.atZone(zone);
        if (typed.matches("(?i)(just )?now")) {
            return new Span(here, MICROSECOND);
        }
        if (typed.matches("@\\d{1,11}")) {
            return new Span(
                    Instant.ofEpochSecond(Long.parseLong(typed.substring(1))).atZone(zone), Duration.ofSeconds(1));
        }
        Matcher dateTime = DATE_TIME.matcher(typed);
        if (dateTime.matches()) {
            return parseDateTime(dateTime, here);
        }
        try {
            return new Span(here.minus(DurationParser.parse(typed.replaceFirst("(?i) ago$", ""))), MICROSECOND);
        } catch (FormatException _) {
            LocalDate day = parseDate(typed, here.toLocalDate());
            ZonedDateTime start = day.atStartOfDay(zone);
            ZonedDateTime end = typed.equalsIgnoreCase("today")
                    ? here.plus(MICROSECOND)
                    : day.plusDays(1).atStartOfDay(zone);
            return new Span(start, Duration.between(start, end), true);
        }
    }

    /** Reads {@code 9:00}, {@code 09:00:05}, {@code 22} or {@code 10pm}; {@code 24:00} is midnight. */
    public static LocalTime timeOfDay(String text) {
        Matcher time = TIME_OF_DAY.matcher(ParserSupport.trim(text));
        if (time.matches()) {
            int hour = parseOrZero(time.group(1));
            int minute = parseOrZero(time.group(2));
            int second = parseOrZero(time.group(3));
            int nanos = parseOrZero((Objects.toString(time.group(4), "") + "000000000").substring(0, 9));
            String half = time.group(5);
            boolean validHour =
                    half == null ? hour < 24 || (hour == 24 && minute + second + nanos == 0) : hour >= 1 && hour <= 12;
            if (validHour && minute < 60 && second < 60) {
                hour = half == null ? hour % 24 : hour % 12 + (half.equalsIgnoreCase("p") ? 12 : 0);
                return LocalTime.of(hour, minute, second, nanos);
            }
        }
        throw new FormatException("time of day", text, "a time of day such as 9:00 or 22:30");
    }

    private static Span parseDateTime(Matcher parts, ZonedDateTime now) {
        String date = parts.group("date");
        String year = Objects.toString(parts.group("year"), "");
        LocalDateTime local = parseDate(Objects.toString(date, "today") + year, now.toLocalDate())
                .plusDays(parts.group("time").startsWith("24") ? 1 : 0)
                .atTime(timeOfDay(parts.group("time")));
        String zone = parts.group("zone");
        ZonedDateTime start =
                local.atZone(zone == null ? now.getZone() : TimeZoneParser.parseAt(zone, local, now.getZone()));
        if (date == null) {
            start = start.plusDays(1); // it may already be tomorrow in the named zone
            while (start.isAfter(now)) {
                start = start.minusDays(1);
            }
        }
        int decimals = Math.min(6, Objects.toString(parts.group("fraction"), "").length());
        return new Span(
                start,
                parts.group("seconds") == null
                        ? Duration.ofMinutes(1)
                        : Duration.ofSeconds(1).dividedBy(Math.powExact(10L, decimals)));
    }

    private static LocalDate parseDate(String text, LocalDate today) {
        if (text.matches("(?i)today|yesterday")) {
            return text.equalsIgnoreCase("today") ? today : today.minusDays(1);
        }
        String date = text.replaceFirst("(?i)^(on|mon|tue|wed|thu|fri|sat|sun)([a-z]*day)?,? ", "");
        for (String language : LANGUAGES) {
            for (String pattern : DATE_PATTERNS) {
                DateTimeFormatter format = new DateTimeFormatterBuilder()
                        .parseCaseInsensitive()
                        .appendPattern(pattern)
                        .parseDefaulting(ChronoField.YEAR, today.getYear())
                        .toFormatter(Locale.of(language))
                        .withResolverStyle(ResolverStyle.STRICT);
                try {
                    LocalDate day = LocalDate.parse(date, format);
                    if (Math.abs(day.getYear()) <= 9999) {
                        return day.isAfter(today) && !date.matches(".*\\d{4}.*") ? day.minusYears(1) : day;
                    }
                } catch (DateTimeParseException _) {
                    // Try the next format.
                }
            }
        }
        throw invalid(text);
    }

    private static int parseOrZero(@Nullable String digits) {
        return digits == null ? 0 : Integer.parseInt(digits);
    }

    private static FormatException invalid(String text) {
        return new FormatException(
                "time", text, "yesterday, 2026-12-19, '2026-12-19 14:30', 2026-12-19T14:30:05+01:00 or '2 hours ago'");
    }
}
