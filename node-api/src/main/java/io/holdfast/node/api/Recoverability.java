package io.holdfast.node.api;

import java.time.LocalDate;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;

/**
 * The standard text for a client's restore points, locations and restore time, shared by pages and commands. Pure.
 *
 * @param parts segments of the text; those at odd indexes are emphasized
 */
public record Recoverability(List<String> parts) {
    public Recoverability {
        parts = List.copyOf(parts);
    }

    /** Describes a client in English, with times in the zone of {@code now}. */
    public static Recoverability of(HistoryView.Client client, ZonedDateTime now) {
        return of(client, now, Dates.ENGLISH);
    }

    /** Describes a client, with dates in the given locale. */
    public static Recoverability of(HistoryView.Client client, ZonedDateTime now, Dates dates) {
        return new Recoverability(List.of(textWithEmphasis(client, now, dates).split("\\*", -1)));
    }

    /** The complete text. */
    public String text() {
        return String.join("", parts);
    }

    private static String textWithEmphasis(HistoryView.Client client, ZonedDateTime now, Dates dates) {
        Moment newest = client.newest();
        if (newest == null) {
            return client.points() > 0
                    ? "*Can be restored only in part*: no backup is known to have all of its sources."
                    : "*Cannot be restored*: it has no good backup.";
        }
        String when = format("HH:mm z ", newest, now) + formatDay(newest, now, dates);
        String points = client.points() > 1
                ? String.format(Locale.ROOT, "from any of *%,d backups up to %s*", client.points(), when)
                : client.points() == 1 ? "from *one backup, " + when + "*" : "up to *" + when + "*";
        HistoryView.Restore restore = client.restore();
        return "Can be restored "
                + points
                + describeSites(client)
                + (restore == null
                        ? " The time for a full restore has not been measured recently."
                        : " A full restore takes about *%s*, measured %s."
                                .formatted(
                                        formatDuration(restore.seconds()), formatDay(restore.measured(), now, dates)));
    }

    private static String describeSites(HistoryView.Client client) {
        long atOneSite = client.pointsAtOneSite();
        if (client.silentSite() != null) {
            return (client.silentSite().equals("dr")
                            ? ", now at *the local site only*: DR does not answer."
                            : ", now at *DR only*: the local site does not answer.")
                    + (atOneSite == 0
                            ? ""
                            : " " + Counts.of(atOneSite, "backup has", "backups have") + " no second copy.");
        }
        if (client.atBoth()) {
            return atOneSite == 0
                    ? ", at *both sites*."
                    : ", at *both sites* except for " + Counts.of(atOneSite, "backup") + ".";
        }
        return atOneSite >= client.points()
                ? ", at *one site only*."
                : "; *the newest is at one site only*, %s at both."
                        .formatted(Counts.of(client.points() - Math.max(1, atOneSite), "backup"));
    }

    private static String formatDay(Moment at, ZonedDateTime now, Dates dates) {
        LocalDate day = toZonedTime(at, now).toLocalDate();
        if (day.equals(now.toLocalDate())) {
            return "today";
        }
        if (dates != Dates.ENGLISH) {
            return "on " + dates.day(day);
        }
        return "on " + format(day.getYear() == now.getYear() ? "d MMMM" : "d MMMM uuuu", at, now);
    }

    private static String format(String pattern, Moment at, ZonedDateTime now) {
        return DateTimeFormatter.ofPattern(pattern, Locale.ENGLISH).format(toZonedTime(at, now));
    }

    private static ZonedDateTime toZonedTime(Moment at, ZonedDateTime now) {
        return at.toInstant().atZone(now.getZone());
    }

    private static String formatDuration(double seconds) {
        if (seconds < 120) {
            return Counts.of(Math.max(1, Math.round(seconds)), "second");
        }
        return seconds < 3 * 3600
                ? Counts.of(Math.round(seconds / 60), "minute")
                : Counts.of(Math.round(seconds / 3600), "hour");
    }
}
