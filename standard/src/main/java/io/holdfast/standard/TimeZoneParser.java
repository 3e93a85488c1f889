package io.holdfast.standard;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Reads a time zone in any letter case: {@code Europe/Berlin}, {@code UTC}, {@code Z}, {@code +05:30}, {@code UTC+2}. */
public final class TimeZoneParser {
    private TimeZoneParser() {}

    /** The zone; throws a {@link FormatException} for anything else. */
    public static ZoneId parse(String text) {
        try {
            return ZoneId.of(text);
        } catch (DateTimeException _) {
            String name = ParserSupport.trim(text).replace(' ', '_');
            return ZoneId.getAvailableZoneIds().stream()
                    .filter(name::equalsIgnoreCase)
                    .findFirst()
                    .map(ZoneId::of)
                    .orElseGet(() -> parseOffset(text));
        }
    }

    private static ZoneId parseOffset(String text) {
        String compact = ParserSupport.trim(text).replace(" ", "").replace('−', '-');
        try {
            return ZoneId.of(compact.replaceFirst("([-+])([0-9]:)", "$10$2").toUpperCase(Locale.ROOT));
        } catch (DateTimeException _) {
            throw new FormatException("time zone", text, "a zone such as UTC or Europe/Berlin");
        }
    }

    /**
     * The zone that follows a time, which may also be an abbreviation such as {@code CEST}. An abbreviation
     * with several meanings, such as {@code IST}, is accepted only if the reader's own zone uses it.
     */
    static ZoneId parseAt(String text, LocalDateTime time, ZoneId userZone) {
        if (!text.matches("(?i)(?!utc|gmt)[a-z]{3,5}")) {
            return parse(text);
        }
        List<ZoneOffset> offsets = offsetsForAbbreviation(text, time, Stream.of(userZone));
        if (offsets.isEmpty()) {
            offsets = offsetsForAbbreviation(
                    text, time, ZoneId.getAvailableZoneIds().stream().map(ZoneId::of));
        }
        if (offsets.size() > 1) {
            throw new FormatException(
                    "time zone", text, "an offset such as +05:30, because several zones are called " + text);
        }
        return offsets.isEmpty() ? parse(text) : offsets.getFirst();
    }

    private static List<ZoneOffset> offsetsForAbbreviation(String name, LocalDateTime time, Stream<ZoneId> zones) {
        DateTimeFormatter abbreviation = DateTimeFormatter.ofPattern("z", Locale.ENGLISH);
        return zones.map(time::atZone)
                .flatMap(zoned -> Stream.of(zoned, zoned.withLaterOffsetAtOverlap()))
                .filter(zoned -> abbreviation.format(zoned).equalsIgnoreCase(name))
                .map(ZonedDateTime::getOffset)
                .distinct()
                .toList();
    }
}
