package io.holdfast.node.cli.support;

import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.TimeParser;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Parses the time options of commands. {@link TimeParser} yields a span, and each option uses its start or its end. */
public final class TimeOptions {
    private TimeOptions() {}

    /** {@link #latestBackupTime} in epoch microseconds, by this machine's clock and zone. */
    public static long latestBackupMicros(String text, long... backupMicros) {
        List<Instant> backups = Arrays.stream(backupMicros)
                .mapToObj(micros -> Micros.toInstant(micros))
                .toList();
        return Micros.of(latestBackupTime(text, Instant.now(), ZoneId.systemDefault(), backups));
    }

    /**
     * Returns the upper bound for {@code --at}. Listings truncate times, so the whole second or minute is included.
     *
     * @param backups the backup times, used to disambiguate a local time that occurs twice when summer time ends
     */
    static Instant latestBackupTime(String text, Instant now, ZoneId zone, List<Instant> backups) {
        TimeParser.Span span = parseSpan(text, now, zone);
        return Stream.of(span, span.repeated())
                .filter(one -> backups.stream().anyMatch(one::contains))
                .findFirst()
                .orElse(span)
                .last();
    }

    /** Parses a point in time. A date alone means the end of that day. */
    public static Instant parse(String text, Instant now, ZoneId zone) {
        TimeParser.Span span = parseSpan(text, now, zone);
        return span.isDay() ? span.last() : span.first();
    }

    /** Parses a point in time. A date alone means the start of that day. */
    public static Instant parseStart(String text, Instant now, ZoneId zone) {
        return parseSpan(text, now, zone).first();
    }

    private static TimeParser.Span parseSpan(String text, Instant now, ZoneId zone) {
        try {
            return TimeParser.parse(text, now, zone);
        } catch (FormatException e) {
            throw CliException.usage("'" + text + "' is not a valid time.", "Expected " + e.expected() + ".");
        }
    }
}
