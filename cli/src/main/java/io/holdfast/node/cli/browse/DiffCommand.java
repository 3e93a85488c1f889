package io.holdfast.node.cli.browse;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathEscaper;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists what differs between two backups of a client. */
@Command(
        name = "diff",
        description = {
            "Show what changed between two backups.",
            "A line begins with + for added, - for removed, M for changed content, and U for changed mode, owner,"
                    + " time or attributes alone. It needs the passphrase, and no agent. Exit code 6: a damaged folder was not compared."
        },
        footer = {
            "",
            "Example: holdfast diff db1 --from yesterday",
            "         holdfast diff db1:/etc --from 2026-12-01 --to 2026-12-19 --json"
        })
public final class DiffCommand extends BackupReadCommand {
    private static final Pattern ID_PATTERN = Pattern.compile("(?i)[0-9a-f]{8}(-[0-9a-f-]*)?");

    @Parameters(index = "0", paramLabel = "CLIENT[:/PATH]", description = "Whose backups, and which part of them.")
    private String backupSpec = "";

    @Option(
            names = "--from",
            paramLabel = "TIME",
            description = "The older backup: a time as for restore --at, or its id. Default: the one before the newer.")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "The newer backup, likewise. Default: the newest.")
    private @Nullable String to;

    @Option(names = "--metadata", description = "Also list entries whose content is the same.")
    private boolean showMetadata;

    /** @param path the path on the client, with a trailing slash for a folder */
    record Line(
            String change,
            String path,
            @Nullable Long bytesBefore,
            @Nullable Long bytesAfter) {}

    /** The count and size of the entries with one kind of change. Sizes are from the newer backup, except for removed entries. */
    record Total(long count, long bytes) {}

    record Difference(UUID from, UUID to, Map<String, Total> totals, List<Line> changes, List<String> damaged) {}

    @Override
    int run(BackupReader backups, CommandOutput output) throws IOException {
        BackupSelection newer = select(backups.source(), to);
        BackupSelection older = from == null ? previousBackup(backups.source(), newer) : select(backups.source(), from);
        if (!older.absolutePath().equals(newer.absolutePath())) {
            throw CliException.usage(
                    "One backup is of %s, the other of %s."
                            .formatted(older.piece().dataPiece(), newer.piece().dataPiece()),
                    "Name a path that both have: CLIENT:/PATH.");
        }
        if (older.piece().piece().equals(newer.piece().piece())) {
            throw CliException.failed(
                    "There is nothing to compare: both are the backup of %s.".formatted(describe(newer.piece())),
                    "Give an earlier time or another id with --from.");
        }
        output.note("From " + describe(older.piece()) + " to " + describe(newer.piece()) + ".");
        PieceReader one = backups.open(older.piece());
        PieceReader other = backups.open(newer.piece());
        Optional<ManifestEntry> was = one.entry(older.path());
        Optional<ManifestEntry> is = other.entry(newer.path());
        if (was.isEmpty() && is.isEmpty()) {
            throw notInBackup(newer);
        }
        if (!TreeDiff.haveComparableChunks(one, other)) {
            output.note("These backups have different keys or chunk sizes, so files of equal size are read from both.");
        }
        Report report = new Report(newer.absolutePath(), output);
        TreeDiff.compare(one, was.orElse(null), other, is.orElse(null), report);
        output.result(
                new Difference(
                        older.piece().piece(), newer.piece().piece(), report.totals, report.lines, report.damaged),
                report.totals.entrySet().stream()
                        .map(total -> {
                            String count = CliFormat.count(total.getValue().count());
                            if (total.getKey().equals("metadata")) {
                                return count + " with other metadata";
                            }
                            String size = CliFormat.bytes(total.getValue().bytes());
                            return "%s %s (%s)".formatted(count, total.getKey(), size);
                        })
                        .collect(Collectors.joining(", ")));
        return report.damaged.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
    }

    private BackupSelection select(BackupSource source, @Nullable String timeOrId) {
        if (timeOrId == null || !ID_PATTERN.matcher(timeOrId).matches()) {
            return source.find(backupSpec, timeOrId, Unclean.TAKE);
        }
        int colon = backupSpec.indexOf(':');
        return source.find(timeOrId + (colon < 0 ? "" : backupSpec.substring(colon)), null, Unclean.TAKE);
    }

    private BackupSelection previousBackup(BackupSource source, BackupSelection newer) {
        String path = backupSpec.contains(":") ? backupSpec.substring(backupSpec.indexOf(':') + 1) : "";
        List<PieceView> earlier = source.listBackups(newer.piece().client().toString()).stream()
                .filter(backup -> backup.backupTime().micros()
                        < newer.piece().backupTime().micros())
                .toList();
        if (earlier.isEmpty()) {
            throw CliException.failed(
                    "Client %s has no backup before %s.".formatted(newer.piece().clientName(), describe(newer.piece())),
                    "See: holdfast backups --client " + newer.piece().clientName());
        }
        return BackupSelection.newest(newer.piece().clientName(), earlier.stream(), path, null, Unclean.TAKE, _ -> {});
    }

    private static String describe(PieceView backup) {
        return CliFormat.time(backup.backupTime()) + " (" + backup.piece() + ")";
    }

    /** Prints each change immediately, or collects the changes for JSON output. */
    private final class Report implements TreeDiff.Sink {
        final Map<String, Total> totals = new LinkedHashMap<>();
        final List<Line> lines = new ArrayList<>();
        final List<String> damaged = new ArrayList<>();
        private final String rootPath;
        private final CommandOutput output;

        Report(String rootPath, CommandOutput output) {
            this.rootPath = rootPath;
            this.output = output;
            for (TreeDiff.Kind kind : TreeDiff.Kind.values()) {
                totals.put(Letters.lower(kind.name()), new Total(0, 0));
            }
        }

        @Override
        public void accept(TreeDiff.Change change) {
            ManifestEntry entry = change.entry();
            String kind = Letters.lower(change.kind().name());
            totals.merge(kind, new Total(1, entry.size()), (a, b) -> new Total(a.count() + 1, a.bytes() + b.bytes()));
            if (change.kind() == TreeDiff.Kind.METADATA && !showMetadata) {
                return;
            }
            String path = path(change.path());
            path += entry.type() == ManifestEntry.Type.DIRECTORY && !path.endsWith("/") ? "/" : "";
            if (output.isJson()) {
                lines.add(new Line(kind, path, size(change.before()), size(change.after())));
            } else {
                output.printLine(symbol(change.kind()) + "  " + path);
            }
        }

        @Override
        public void onDamaged(byte[] folder, String why) {
            damaged.add(path(folder));
            output.note("The rest of " + damaged.getLast() + " is not compared: " + why);
        }

        private String path(byte[] below) {
            return below.length == 0 ? rootPath : BackupSelection.join(rootPath, PathEscaper.of(below));
        }
    }

    private static char symbol(TreeDiff.Kind kind) {
        return switch (kind) {
            case ADDED -> '+';
            case REMOVED -> '-';
            case CHANGED -> 'M';
            case METADATA -> 'U';
        };
    }

    private static @Nullable Long size(@Nullable ManifestEntry entry) {
        return entry == null ? null : entry.size();
    }
}
