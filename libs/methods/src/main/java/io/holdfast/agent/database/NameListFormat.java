package io.holdfast.agent.database;

import com.google.common.collect.Lists;
import io.holdfast.agent.piece.JobMonitor;
import java.util.List;
import java.util.stream.Stream;

/** Formats any number of database or table names for a message. */
final class NameListFormat {
    private static final int IN_A_LINE = 10;

    private NameListFormat() {}

    /** Lists the first names and counts the rest. */
    static String some(List<String> names) {
        int more = names.size() - IN_A_LINE;
        return String.join(", ", names.stream().limit(IN_A_LINE).toList())
                + (more > 0 ? " and " + more + " more" : "");
    }

    /**
     * Logs warnings that list all names; none if there are no names.
     *
     * @param format has one {@code %s} for the names
     */
    static void warn(JobMonitor monitor, String sentence, List<String> names) {
        lines(sentence, names).forEach(monitor::warn);
    }

    /** Like {@link #warn}, for items missing from a backup. Each restore repeats the warning. */
    static void lacks(JobMonitor monitor, String sentence, List<String> names) {
        lines(sentence, names).forEach(monitor::lacks);
    }

    private static Stream<String> lines(String sentence, List<String> names) {
        return Lists.partition(names, IN_A_LINE).stream()
                .map(part -> sentence.formatted(some(part)));
    }
}
