package io.holdfast.standard;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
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
        String offset = ParserSupport.trim(text).replaceFirst("([-+])([0-9]:)", "$10$2");
        try {
            return ZoneId.of(offset.toUpperCase(Locale.ROOT));
        } catch (DateTimeException _) {
            throw new FormatException("time zone", text, "a zone such as UTC, Europe/Berlin or +05:30");
        }
    }

    /**
     * The zone that follows a time. It may be the abbreviation that the reader's own zone has at that time, as pages print
     * it. No other zone is searched, because {@code IST} and {@code CST} each name several.
     */
    static ZoneId parseAt(String text, ZonedDateTime inOwnZone) {
        DateTimeFormatter abbreviation = DateTimeFormatter.ofPattern("z", Locale.ENGLISH);
        return Stream.of(inOwnZone, inOwnZone.withLaterOffsetAtOverlap())
                .filter(time -> abbreviation.format(time).equalsIgnoreCase(text))
                .<ZoneId>map(ZonedDateTime::getOffset)
                .findFirst()
                .orElseGet(() -> parse(text));
    }
}
