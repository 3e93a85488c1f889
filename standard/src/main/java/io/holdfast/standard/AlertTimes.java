package io.holdfast.standard;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAdjusters;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The schedule of an {@code alert} resource's reminders and reports.
 *
 * @param remind after how long open problems are sent again; empty for never
 * @param report how often the administrator's report is sent; empty for never
 * @param at the time of day of a report
 */
public record AlertTimes(Optional<Duration> remind, Optional<Report> report, LocalTime at, ZoneId zone) {

    private static final String OFF = "off";
    private static final Pattern REPORT_TIME_PATTERN = Pattern.compile("([01]?\\d|2[0-3]):([0-5]\\d)(?: +(\\S+))?");
    private static final String REPORT_TIME_HINT = "a time and an optional zone, as in 07:00 Europe/Berlin";

    /** How often a report is sent. */
    public enum Report {
        DAILY,
        /** Sent every Monday. */
        WEEKLY
    }

    public static AlertTimes of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.ALERT);
        String at = info.optional("reportAt").orElse("07:00");
        Matcher time = REPORT_TIME_PATTERN.matcher(at);
        if (!time.matches()) {
            throw info.invalidField("reportAt", at, 0, REPORT_TIME_HINT);
        }
        try {
            return new AlertTimes(
                    parseReminderInterval(info),
                    parseReport(info),
                    LocalTime.of(Integer.parseInt(time.group(1)), Integer.parseInt(time.group(2))),
                    ZoneId.of(time.group(3) == null ? "UTC" : time.group(3)));
        } catch (DateTimeException e) {
            throw info.invalidField("reportAt", at, time.start(3), REPORT_TIME_HINT);
        }
    }

    private static Optional<Duration> parseReminderInterval(ResourceInfo info) {
        String text = info.optional("remind").orElse("1d");
        if (text.equals(OFF)) {
            return Optional.empty();
        }
        Duration remind = info.parse("remind", text, TimeSpan::parse);
        if (remind.compareTo(Duration.ofHours(1)) < 0 || remind.compareTo(Duration.ofDays(365)) > 0) {
            throw info.invalidField("remind", text, 0, "1h to 365d, or off");
        }
        return Optional.of(remind);
    }

    private static Optional<Report> parseReport(ResourceInfo info) {
        String text = info.optional("report").orElse(OFF);
        return switch (text) {
            case OFF -> Optional.empty();
            case "daily" -> Optional.of(Report.DAILY);
            case "weekly" -> Optional.of(Report.WEEKLY);
            default -> throw info.invalidField("report", text, 0, "one of daily, weekly, off");
        };
    }

    /** Returns the date of the latest report due by {@code now}; empty if reports are off. */
    public Optional<LocalDate> reportDue(Instant now) {
        LocalDate today = LocalDate.ofInstant(now, zone);
        LocalDate day = ZonedDateTime.of(today, at, zone).toInstant().isAfter(now) ? today.minusDays(1) : today;
        return report.map(
                every -> every == Report.DAILY ? day : day.with(TemporalAdjusters.previousOrSame(DayOfWeek.MONDAY)));
    }
}
