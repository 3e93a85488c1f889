package io.holdfast.node.cli;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.Letters;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;

/** An id as a user types it: complete, or a unique prefix of at least four characters. */
record ShortId(String text) {
    /** How many of the newest jobs are searched for a prefix. */
    private static final int MOST = 20_000;

    private static final String PATTERN = "00000000-0000-0000-0000-000000000000";

    static ShortId parse(String word) {
        String text = Letters.lower(word);
        if (text.length() < 4 || !PATTERN.startsWith(text.replaceAll("[0-9a-f]", "0"))) {
            throw new CommandLine.TypeConversionException(
                    "'"
                            + word
                            + "' is not an id; expected a UUID as shown by 'backups' and 'jobs', or a prefix of one");
        }
        return new ShortId(text);
    }

    UUID piece(ClusterClient cluster) {
        return among(
                "backup",
                "holdfast backups",
                () -> PagedPieceFetcher.all(cluster).map(PieceView::piece));
    }

    UUID job(ClusterClient cluster) {
        return among("job", "holdfast jobs", () -> jobs(cluster));
    }

    static Stream<UUID> jobs(ClusterClient cluster) {
        return cluster.read(api -> api.jobs(new Requests.JobFilter(null, null, MOST))).stream()
                .map(JobView::id);
    }

    /**
     * Resolves the prefix to a unique id.
     *
     * @param listCommand the command that lists the ids, for the error message
     * @param candidates not evaluated if the id is complete
     * @throws CliException if no id or several match
     */
    UUID among(String what, String listing, Supplier<Stream<UUID>> known) {
        if (text.length() == PATTERN.length()) {
            return UUID.fromString(text);
        }
        List<String> found =
                known.get()
                        .map(UUID::toString)
                        .filter(id -> id.startsWith(text))
                        .distinct()
                        .limit(5)
                        .toList();
        if (found.isEmpty()) {
            throw new CliException(
                    ExitCode.FAILED,
                    "No " + what + " begins with " + text + ".",
                    "See: " + listing);
        }
        if (found.size() > 1) {
            throw new CliException(
                    ExitCode.USAGE,
                    "More than one " + what + " begins with " + text + ".",
                    "Use a longer prefix: " + String.join(", ", found));
        }
        return UUID.fromString(found.getFirst());
    }
}
