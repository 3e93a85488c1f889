package io.holdfast.agent.database;

import com.google.common.collect.Lists;
import io.holdfast.agent.piece.JobMonitor;
import java.util.List;
import java.util.stream.Stream;

/** Formats any number of database or table names for a message. */
final class NameListFormat {
    private static final int NAMES_PER_LINE = 10;

    private NameListFormat() {}

    /** Lists the first names and counts the rest. */
    static String abbreviate(List<String> names) {
        int more = names.size() - NAMES_PER_LINE;
        return String.join(", ", names.stream().limit(NAMES_PER_LINE).toList())
                + (more > 0 ? " and " + more + " more" : "");
    }

    /**
     * Logs warnings that list all names; none if there are no names.
     *
     * @param format has one {@code %s} for the names
     */
    static void warn(JobMonitor monitor, String format, List<String> names) {
        lines(format, names).forEach(monitor::warn);
    }

    /** Like {@link #warn}, for items missing from a backup. Each restore repeats the warning. */
    static void warnMissing(JobMonitor monitor, String format, List<String> names) {
        lines(format, names).forEach(monitor::lacks);
    }

    private static Stream<String> lines(String format, List<String> names) {
        return Lists.partition(names, NAMES_PER_LINE).stream().map(part -> format.formatted(abbreviate(part)));
    }
}
