package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import java.util.List;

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
        for (int i = 0; i < names.size(); i += IN_A_LINE) {
            monitor.warn(
                    sentence.formatted(
                            some(names.subList(i, Math.min(i + IN_A_LINE, names.size())))));
        }
    }
}
