package io.holdfast.node.cli;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A moment as a person types it, in the time zone in which lists show theirs: {@code yesterday}, {@code 2026-12-19},
 * {@code 2026-12-19 14:30}, {@code 3h} or {@code 2d} ago; or in UTC, as {@code 2026-12-19T14:30:00Z}. A day means its end.
 */
final class PointInTime {
    private static final Pattern AGO = Pattern.compile("([0-9]{1,5})(m|h|d)");

    private PointInTime() {}

    /** In epoch microseconds, by this machine's clock and zone. @throws Problem when it is none */
    static long micros(String text) {
        return ChronoUnit.MICROS.between(
                Instant.EPOCH, parse(text, Instant.now(), ZoneId.systemDefault()));
    }

    /** @throws Problem when it is none */
    static Instant parse(String text, Instant now, ZoneId zone) {
        LocalDate today = LocalDate.ofInstant(now, zone);
        Matcher ago = AGO.matcher(text);
        if (ago.matches()) {
            long count = Long.parseLong(ago.group(1));
            return now.minus(
                    switch (ago.group(2)) {
                        case "m" -> Duration.ofMinutes(count);
                        case "h" -> Duration.ofHours(count);
                        default -> Duration.ofDays(count);
                    });
        }
        try {
            return switch (text) {
                case "now", "today" -> now;
                case "yesterday" -> endOf(today.minusDays(1), zone);
                default ->
                        text.length() == 10
                                ? endOf(LocalDate.parse(text), zone)
                                : text.endsWith("Z")
                                        ? Instant.parse(text.replace(' ', 'T'))
                                        : LocalDateTime.parse(text.replace(' ', 'T'))
                                                .atZone(zone)
                                                .toInstant();
            };
        } catch (DateTimeException e) {
            throw new Problem(
                    ExitCode.USAGE,
                    "'" + text + "' is no time.",
                    "Expected yesterday, 2026-12-19, '2026-12-19 14:30', or 3h or 2d for so long"
                            + " ago.");
        }
    }

    /** The same, but a day means its beginning. */
    static Instant parseStart(String text, Instant now, ZoneId zone) {
        Instant time = parse(text, now, zone);
        return text.endsWith("day") || text.length() == 10
                ? LocalDate.ofInstant(time, zone).atStartOfDay(zone).toInstant()
                : time;
    }

    private static Instant endOf(LocalDate day, ZoneId zone) {
        return day.plusDays(1).atStartOfDay(zone).toInstant().minusNanos(1000);
    }
}
