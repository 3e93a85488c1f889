package io.holdfast.standard;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a duration: {@code 90s}, {@code 1h30m}, {@code 1.5 hours}, {@code 4w}, or ISO 8601 as in {@code P30D}.
 * A month is 31 days and a year 366, so that a retention or a lock is never shorter than meant.
 */
public final class DurationParser {
    private static final long SECONDS_PER_DAY = 86_400;
    private static final Duration MAX_DURATION = Duration.ofDays(1_000_000);
    private static final Pattern AMOUNT_WITH_UNIT = Pattern.compile("\\G(" + ParserSupport.NUMBER + ") ?([a-z]+) ?");
    private static final Pattern ISO_CALENDAR = Pattern.compile("p(?:[0-9]+[ymwd]){1,4}");
    private static final Pattern AMBIGUOUS_M_UNIT = Pattern.compile("(?i)[^ph]*[0-9] ?m(?![a-z]).*");

    /** The form in which resources store durations. A fast path, because the scheduler parses these on every tick. */
    private static final Pattern STORED_FORM_PATTERN = Pattern.compile("P[0-9]{1,5}D|PT[0-9]{1,6}[HMS]");

    private DurationParser() {}

    /** The duration, zero or positive; throws a {@link FormatException} for anything else. */
    public static Duration parse(String text) {
        if (STORED_FORM_PATTERN.matcher(text).matches()) {
            return Duration.parse(text);
        }
        if (text.contains("M") || text.matches("(?i).*[0-9] ?y.*")) {
            rejectAmbiguousUnit(text);
        }
        String lower = Letters.lower(ParserSupport.trim(text));
        try {
            Duration duration = ISO_CALENDAR.matcher(lower).matches()
                    ? sumParts(text, lower.substring(1).replace("m", "mo"))
                    : lower.matches("[-+]?p.*") ? Duration.parse(lower) : sumParts(text, lower);
            if (duration.isNegative() || duration.compareTo(MAX_DURATION) > 0) {
                throw invalid(text);
            }
            return duration;
        } catch (DateTimeParseException | ArithmeticException _) {
            throw invalid(text);
        }
    }

    /** Like {@link #parse}, for how long data is kept. Refuses {@code 6m}, which is six months in other backup tools. */
    public static Duration parseRetention(String text) {
        rejectAmbiguousUnit(text);
        return parse(text);
    }

    /** Parses a count of {@code unit}: either a plain number or a duration that is a whole multiple of the unit. */
    public static long parseIn(ChronoUnit unit, String text) {
        if (text.matches("[-+]?[0-9]{1,18}")) {
            return Long.parseLong(text);
        }
        Duration duration = parse(text);
        if (!duration.truncatedTo(unit).equals(duration)) {
            throw new FormatException("duration", text, "whole " + Letters.lower(unit.name()));
        }
        return duration.dividedBy(unit.getDuration());
    }

    private static void rejectAmbiguousUnit(String text) {
        if (AMBIGUOUS_M_UNIT.matcher(ParserSupport.trim(text)).matches()) {
            throw new FormatException("duration", text, "'min' for minutes or 'mo' for months: m could be either");
        }
    }

    private static Duration sumParts(String text, String parts) {
        Matcher part = AMOUNT_WITH_UNIT.matcher(parts);
        BigDecimal seconds = BigDecimal.ZERO;
        while (part.find()) {
            seconds = seconds.add(
                    new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(secondsOf(text, part.group(2)))));
            if (part.end() == part.regionEnd()) {
                return Duration.ofMillis(seconds.movePointRight(3).longValueExact());
            }
        }
        throw invalid(text);
    }

    private static long secondsOf(String text, String unit) {
        return switch (unit) {
            case "s", "sec", "secs", "second", "seconds" -> 1;
            case "m", "min", "mins", "minute", "minutes" -> 60;
            case "h", "hr", "hrs", "hour", "hours" -> 3600;
            case "d", "day", "days" -> SECONDS_PER_DAY;
            case "w", "wk", "wks", "week", "weeks" -> 7 * SECONDS_PER_DAY;
            case "mo", "month", "months" -> 31 * SECONDS_PER_DAY;
            case "y", "yr", "yrs", "year", "years" -> 366 * SECONDS_PER_DAY;
            default -> throw invalid(text);
        };
    }

    private static FormatException invalid(String text) {
        return new FormatException("duration", text, "a number with s, m, h or d, as in 90s; or 1h30m, 4 weeks, P30D");
    }
}
