package io.holdfast.node.api;

import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** The supported locales for dates on data owners' pages and in their messages. */
public enum Dates {
    /** 3 Dec 2026, 22:00. */
    ENGLISH("English", "en", "d MMM uuuu", ", HH:mm"),
    /** Dec 3, 2026, 10:00 PM. */
    AMERICAN("English (US)", "en", "MMM d, uuuu", ", h:mm a"),
    /** 3. Dez. 2026, 22:00. */
    GERMAN("Deutsch", "de", "d. MMM uuuu", ", HH:mm"),
    /** 3 dic 2026, 22:00. */
    SPANISH("Español", "es", "d MMM uuuu", ", HH:mm"),
    /** 3 déc. 2026, 22:00. */
    FRENCH("Français", "fr", "d MMM uuuu", ", HH:mm"),
    /** 3 Ara 2026 22:00. */
    TURKISH("Türkçe", "tr", "d MMM uuuu", " HH:mm"),
    /** 2026年12月3日 22:00. */
    JAPANESE("日本語", "ja", "uuuu年M月d日", " HH:mm"),
    /** 2026-12-03 22:00. */
    ISO("ISO 8601", "en", "uuuu-MM-dd", " HH:mm");

    private static final DateTimeFormatter ZONE_FORMAT = DateTimeFormatter.ofPattern(" z", Locale.ENGLISH);

    private final String title;
    private final DateTimeFormatter dateFormat;
    private final DateTimeFormatter dateTimeFormat;

    Dates(String title, String language, String datePattern, String timePattern) {
        this.title = title;
        this.dateFormat = DateTimeFormatter.ofPattern(datePattern, Locale.of(language));
        this.dateTimeFormat = DateTimeFormatter.ofPattern(datePattern + timePattern, Locale.of(language));
    }

    /** The language's name in that language. */
    public String title() {
        return title;
    }

    /** Formats a date. */
    public String day(LocalDate date) {
        return dateFormat.format(date);
    }

    /** Formats a date and time, with the zone. */
    public String time(Moment at, ZoneId zone) {
        ZonedDateTime time = at.toInstant().atZone(zone);
        return dateTimeFormat.format(time) + ZONE_FORMAT.format(time);
    }
}
