package io.holdfast.node.cli.monitoring;

import io.holdfast.node.api.Counts;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Writes the diagnostics of all nodes into one file. */
@Command(
        name = "support-bundle",
        description = {
            "Collect the nodes' versions, status, configuration, logs and thread dumps in one file.",
            "It needs an administrator, and works whichever site is active, or none. The file has no keys,"
                    + " passwords or tokens, but it names hosts, people and files."
        },
        footer = {
            "",
            "Exit code 6: the file is written, but lacks something, such as a node that did not answer.",
            "",
            "Example: holdfast support-bundle --output /tmp"
        })
public final class SupportBundleCommand extends ApiCommand {
    private static final DateTimeFormatter TIME_IN_NAME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    @Option(
            names = {"-o", "--output"},
            paramLabel = "PATH",
            defaultValue = ".",
            description = "A new ZIP file, or the folder for it. Default: the current folder.")
    private @Nullable Path target;

    /**
     * @param nodes those that have answered
     * @param missing what the bundle lacks, and why
     */
    record Written(String file, List<String> nodes, List<String> missing) {}

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws IOException {
        Instant now = InstantSource.system().instant();
        Path file = newFile(now);
        SupportBundle bundle = SupportBundle.collect(cluster, now);
        bundle.write(file);
        var written = new Written(file.toString(), bundle.nodes(), bundle.missing());
        output.result(written, format(written));
        return written.missing().isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
    }

    private Path newFile(Instant now) {
        Path given = Objects.requireNonNull(target).toAbsolutePath();
        Path file = Files.isDirectory(given)
                ? given.normalize().resolve("holdfast-support-" + TIME_IN_NAME.format(now) + ".zip")
                : given;
        Path folder = Objects.requireNonNull(file.getParent());
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw CliException.usage(file + " exists, and is not replaced.", "Name a new file with --output.");
        }
        if (!Files.isDirectory(folder) || !Files.isWritable(folder)) {
            throw CliException.usage(folder + " is no folder that you may write to.", "Name another with --output.");
        }
        return file;
    }

    private static String format(Written written) {
        StringBuilder text = new StringBuilder("Wrote %s, of %s%s%n"
                .formatted(
                        written.file(),
                        Counts.of(written.nodes().size(), "node"),
                        written.nodes().isEmpty() ? "." : ": " + String.join(", ", written.nodes()) + "."));
        written.missing().forEach(line -> text.append("! ").append(line).append('\n'));
        return text + "Read it before you share it: it names hosts, people and files.";
    }
}
