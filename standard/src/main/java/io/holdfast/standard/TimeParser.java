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

/**
 * Reads a point in time as Holdfast and databases print it, or as people type it:
 * {@code 2026-12-19 14:30:05+05:30}, {@code 3 Dec 2026, 22:00}, {@code yesterday 9:00}, {@code 2 hours ago}.
 */
public final class TimeParser {
    private static final int MAX_CHARS = 200;
    private static final Duration MICROSECOND = Duration.ofNanos(1000);
    private static final Pattern DATE_TIME = Pattern.compile(
            "(?i)(?:(?<date>.+?)(?:,? |T))??"
                    + "(?<time>\\d{1,2}:\\d\\d(?<seconds>:\\d\\d(?:\\.(?<fraction>\\d{1,9}))?)?(?: ?[ap]m\\b)?) ?(?<zone>[-+a-z].*)?");
    private static final DateTimeFormatter TIME_OF_DAY = new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .appendPattern("[h[:mm][ ]a][H[:mm[:ss")
            .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
            .toFormatter(Locale.ENGLISH);

    /** The forms in which listings and the portal print dates. In 01/02/2026, day and month could be confused. */
    private static final String DATE_PATTERN = "[uuuu-M-d][d[.] MMM uuuu][MMM d, uuuu][uuuu年M月d日]";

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
     * Reads a time. Without a date, it is the most recent such time.
     *
     * @param zone applies unless the text names one
     * @throws FormatException if the text is not a time
     */
    public static Span parse(String text, Instant now, ZoneId zone) {
        if (text.length() > MAX_CHARS) {
            throw invalid(text);
        }
        String typed = ParserSupport.trim(text);
        ZonedDateTime here = now.atZone(zone);
        if (typed.equalsIgnoreCase("now")) {
            return new Span(here, MICROSECOND);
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
        try {
            return LocalTime.parse(ParserSupport.trim(text), TIME_OF_DAY);
        } catch (DateTimeParseException _) {
            throw new FormatException("time of day", text, "a time of day such as 9:00 or 22:30");
        }
    }

    private static Span parseDateTime(Matcher parts, ZonedDateTime now) {
        String date = parts.group("date");
        LocalDateTime local = parseDate(Objects.toString(date, "today"), now.toLocalDate())
                .plusDays(parts.group("time").startsWith("24") ? 1 : 0)
                .atTime(timeOfDay(parts.group("time")));
        ZonedDateTime start = local.atZone(now.getZone());
        if (parts.group("zone") != null) {
            start = local.atZone(TimeZoneParser.parseAt(parts.group("zone"), start));
        }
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
        for (String language : LANGUAGES) {
            DateTimeFormatter format = new DateTimeFormatterBuilder()
                    .parseCaseInsensitive()
                    .appendPattern(DATE_PATTERN)
                    .toFormatter(Locale.of(language))
                    .withResolverStyle(ResolverStyle.STRICT);
            try {
                LocalDate day = LocalDate.parse(text, format);
                if (Math.abs(day.getYear()) <= 9999) {
                    return day;
                }
            } catch (DateTimeParseException _) {
                // The month may be of the next language.
            }
        }
        throw invalid(text);
    }

    private static FormatException invalid(String text) {
        return new FormatException(
                "time", text, "yesterday, 2026-12-19, '2026-12-19 14:30', 2026-12-19T14:30:05+01:00 or '2 hours ago'");
    }
}
