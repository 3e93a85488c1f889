package io.holdfast.node.cli.support;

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
public record ShortId(String text) {
    /** How many of the newest jobs are searched for a prefix. */
    private static final int MAX_JOBS_SEARCHED = 20_000;

    private static final String UUID_TEMPLATE = "00000000-0000-0000-0000-000000000000";

    public static ShortId parse(String word) {
        String text = Letters.lower(word);
        if (text.length() < 4 || !UUID_TEMPLATE.startsWith(text.replaceAll("[0-9a-f]", "0"))) {
            throw new CommandLine.TypeConversionException(
                    "'%s' is not an id; expected a UUID as shown by 'backups' and 'jobs', or a prefix of one"
                            .formatted(word));
        }
        return new ShortId(text);
    }

    public UUID resolveBackup(ClusterClient cluster) {
        return resolve(
                "backup",
                "holdfast backups",
                () -> PagedPieceFetcher.all(cluster).map(PieceView::piece));
    }

    public UUID resolveJob(ClusterClient cluster) {
        return resolve("job", "holdfast jobs", () -> recentJobIds(cluster));
    }

    public static Stream<UUID> recentJobIds(ClusterClient cluster) {
        return cluster.read(api -> api.jobs(new Requests.JobFilter(null, null, MAX_JOBS_SEARCHED))).stream()
                .map(JobView::id);
    }

    /**
     * Resolves the prefix to a unique id.
     *
     * @param listCommand the command that lists the ids, for the error message
     * @param candidates not evaluated if the id is complete
     * @throws CliException if no id or several match
     */
    public UUID resolve(String noun, String listCommand, Supplier<Stream<UUID>> candidates) {
        if (text.length() == UUID_TEMPLATE.length()) {
            return UUID.fromString(text);
        }
        List<String> found = candidates
                .get()
                .map(UUID::toString)
                .filter(id -> id.startsWith(text))
                .distinct()
                .limit(5)
                .toList();
        if (found.isEmpty()) {
            throw CliException.failed("No " + noun + " begins with " + text + ".", "See: " + listCommand);
        }
        if (found.size() > 1) {
            throw CliException.usage(
                    "More than one " + noun + " begins with " + text + ".",
                    "Use a longer prefix: " + String.join(", ", found));
        }
        return UUID.fromString(found.getFirst());
    }
}
