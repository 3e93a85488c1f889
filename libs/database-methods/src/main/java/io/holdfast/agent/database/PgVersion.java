package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A major version of PostgreSQL.
 *
 * @param second the 6 of 9.6; 0 from version 10 on, where one number names a major version
 */
record PgVersion(int first, int second) implements Comparable<PgVersion> {
    private static final Pattern NUMBER = Pattern.compile("(\\d{1,3})(?:\\.(\\d{1,3}))?");

    /** The first version in a text, such as a folder's name or the output of {@code --version}. */
    static Optional<PgVersion> find(String text) {
        Matcher number = NUMBER.matcher(text);
        if (!number.find()) {
            return Optional.empty();
        }
        int first = Integer.parseInt(number.group(1));
        return Optional.of(
                new PgVersion(first, first < 10 && number.group(2) != null ? Integer.parseInt(number.group(2)) : 0));
    }

    static PgVersion parse(String text) throws JobFailed {
        return find(text).orElseThrow(() -> new JobFailed("'" + text + "' is not a version of PostgreSQL"));
    }

    /** Returns the version that the program reports. */
    static PgVersion of(ExternalProgram program, JobMonitor monitor) throws IOException {
        return parse(program.and("--version").runForText(monitor, ""));
    }

    boolean atLeast(int major) {
        return first >= major;
    }

    @Override
    public int compareTo(PgVersion other) {
        return first == other.first ? Integer.compare(second, other.second) : Integer.compare(first, other.first);
    }

    @Override
    public String toString() {
        return first < 10 ? first + "." + second : Integer.toString(first);
    }
}
