package io.holdfast.node.cli.support;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RpoAtRisk;
import io.holdfast.node.api.Sizes;
import java.time.Duration;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats numbers, times and tables for the terminal. */
public final class CliFormat {
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    private static final int MAX_NAMES = 12;

    private CliFormat() {}

    /** Lists the first names, and counts the others: {@code a, b and 30 more}. */
    public static String names(List<String> names) {
        int more = names.size() - MAX_NAMES;
        return firstNames(names) + (more > 0 ? " and " + count(more) + " more" : "");
    }

    /** Returns a sentence with the first names that a user can choose from. */
    public static String available(List<String> names) {
        return "Available: " + firstNames(names) + (names.size() > MAX_NAMES ? ", ..." : ".");
    }

    private static String firstNames(List<String> names) {
        return String.join(", ", names.subList(0, Math.min(MAX_NAMES, names.size())));
    }

    /** Formats a size in powers of 1000: {@code 999 B}, {@code 1.5 MB}. */
    public static String bytes(long bytes) {
        return Sizes.of(bytes);
    }

    /** Formats a count as {@code 12,345}, or {@code ?} if it is negative. */
    public static String count(long number) {
        return number < 0 ? "?" : String.format(Locale.ROOT, "%,d", number);
    }

    /** Formats a duration: {@code 0.42 s}, {@code 12.3 s}, {@code 4 m 05 s}, {@code 2 h 10 m}, {@code 3 d 4 h}. */
    public static String seconds(double seconds) {
        if (seconds < 10) {
            return String.format(Locale.ROOT, "%.2f s", seconds);
        }
        if (seconds < 60) {
            return String.format(Locale.ROOT, "%.1f s", seconds);
        }
        Duration d = Duration.ofSeconds(Math.round(seconds));
        if (d.toHours() < 1) {
            return String.format(Locale.ROOT, "%d m %02d s", d.toMinutes(), d.toSecondsPart());
        }
        return d.toDays() < 1
                ? String.format(Locale.ROOT, "%d h %02d m", d.toHours(), d.toMinutesPart())
                : d.toDays() + " d " + d.toHoursPart() + " h";
    }

    /** Formats a duration as {@code 700 ms}, or from one second up like {@link #seconds}. */
    public static String millis(long millis) {
        return millis < 1000 ? millis + " ms" : seconds(millis / 1000.0);
    }

    /** Formats a local time to the second; a dash for null. */
    public static String time(@Nullable Moment moment) {
        return moment == null ? "-" : TIME_FORMAT.format(moment.toInstant().atZone(ZoneId.systemDefault()));
    }

    /** Formats a suffix like {@code : RPO at risk since 2026-11-22T10:00:00Z, 12 changes, 3.4 MB}; empty for null. */
    public static String rpoRiskSuffix(@Nullable RpoAtRisk risk) {
        return risk == null
                ? ""
                : ": RPO at risk since %s, %s, %s"
                        .formatted(
                                risk.since().toInstant().truncatedTo(ChronoUnit.SECONDS),
                                Counts.of(risk.changes(), "change"),
                                bytes(risk.bytes()));
    }

    /** Formats a file type and permission bits like {@code -rw-r--r--}. */
    public static String mode(String type, int mode) {
        char kind = switch (type) {
            case "directory" -> 'd';
            case "symlink" -> 'l';
            case "fifo" -> 'p';
            case "socket" -> 's';
            case "device" -> 'c';
            case "block device" -> 'b';
            default -> '-';
        };
        StringBuilder text = new StringBuilder().append(kind);
        for (int bit = 8; bit >= 0; bit--) {
            text.append((mode >> bit & 1) == 0 ? '-' : "xwr".charAt(bit % 3));
        }
        return text.toString();
    }

    /** Lines with aligned columns. A header that begins with {@code >} is right-aligned. */
    public static final class Table {
        /** A longer cell widens only its own row, since clients control the length of their paths. */
        private static final int MAX_COLUMN_WIDTH = 200;

        private final List<String> header = new ArrayList<>();
        private final List<Boolean> rightAligned = new ArrayList<>();
        private final List<List<String>> rows = new ArrayList<>();

        public Table(String... columns) {
            for (String column : columns) {
                rightAligned.add(column.startsWith(">"));
                header.add(column.startsWith(">") ? column.substring(1) : column);
            }
        }

        /** Adds a row of as many cells as there are columns. */
        public void row(String... cells) {
            if (cells.length != header.size()) {
                throw new IllegalArgumentException(cells.length + " cells");
            }
            String[] shown = new String[cells.length];
            for (int i = 0; i < shown.length; i++) {
                shown[i] = TerminalEscaper.escape(cells[i]).replace("\n", "\\x0a");
            }
            rows.add(new ArrayList<>(Arrays.asList(shown)));
        }

        /** Removes a column from the filled table, unless {@code --verbose} is given. */
        public Table verboseOnly(String column) {
            if (!Verbose.isOn()) {
                int at = header.indexOf(column);
                header.remove(at);
                rightAligned.remove(at);
                rows.forEach(row -> row.remove(at));
            }
            return this;
        }

        public boolean isEmpty() {
            return rows.isEmpty();
        }

        /** Formats the table, or returns the text if it has no rows. */
        public String toStringOr(String ifEmpty) {
            return isEmpty() ? ifEmpty : toString();
        }

        @Override
        public String toString() {
            int[] width = new int[header.size()];
            List<List<String>> all = new ArrayList<>();
            all.add(header);
            all.addAll(rows);
            for (List<String> row : all) {
                for (int i = 0; i < width.length; i++) {
                    int length = length(row.get(i));
                    width[i] = Math.max(width[i], length > MAX_COLUMN_WIDTH ? 0 : length);
                }
            }
            StringBuilder text = new StringBuilder();
            for (List<String> row : all) {
                int end = text.length();
                for (int i = 0; i < width.length; i++) {
                    String cell = row.get(i);
                    int pad = Math.max(0, width[i] - length(cell));
                    text.repeat(' ', rightAligned.get(i) ? pad : 0).append(cell);
                    end = cell.isBlank() ? end : text.length();
                    text.repeat(' ', rightAligned.get(i) ? 2 : pad + 2);
                }
                text.setLength(end);
                text.append('\n');
            }
            return text.toString();
        }

        private static int length(String cell) {
            return cell.codePointCount(0, cell.length());
        }
    }
}
