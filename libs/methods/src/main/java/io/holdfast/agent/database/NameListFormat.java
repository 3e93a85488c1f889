package io.holdfast.agent.database;

import com.google.common.collect.Lists;
import io.holdfast.agent.piece.JobMonitor;
import java.util.List;
import java.util.stream.Stream;

/** Formats any number of database or table names for a message. */
final class NameListFormat {
    private static final int IN_A_LINE = 10;

    private NameListFormat() {}

    /** The first names, and how many follow. */
    static String some(List<String> names) {
        int more = names.size() - IN_A_LINE;
        return String.join(", ", names.stream().limit(IN_A_LINE).toList())
                + (more > 0 ? " and " + more + " more" : "");
    }

    /**
     * Warns of all names, in several lines if they are many, and in none if there are none.
     *
     * @param sentence has one {@code %s} for the names
     */
    static void warn(JobMonitor monitor, String sentence, List<String> names) {
        lines(sentence, names).forEach(monitor::warn);
    }

    /** As {@link #warn}, of things that a backup lacks. Each restore repeats it. */
    static void lacks(JobMonitor monitor, String sentence, List<String> names) {
        lines(sentence, names).forEach(monitor::lacks);
    }

    private static Stream<String> lines(String sentence, List<String> names) {
        return Lists.partition(names, IN_A_LINE).stream()
                .map(part -> sentence.formatted(some(part)));
    }
}
