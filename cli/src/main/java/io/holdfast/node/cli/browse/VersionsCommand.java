package io.holdfast.node.cli.browse;

import io.holdfast.agent.files.PieceListingJob;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the versions of one file among the backups. */
@Command(
        name = "versions",
        description = {
            "List the backed-up versions of a file, newest first.",
            "Two backups have the same version when its content, time and permissions are the same. If the client's agent is gone, add --no-agent."
        },
        footer = {"", "Example: holdfast versions db1:/etc/fstab"})
public final class VersionsCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT:/PATH", description = "A file.")
    private String file = "";

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "50",
            description = "Number of recent backups to search. Default: ${DEFAULT-VALUE}.")
    private int limit;

    /**
     * One version of a file.
     *
     * @param piece the newest backup that contains it
     * @param first the time of the oldest such backup
     * @param last the time of the newest
     * @param backups how many backups contain it
     * @param label the newest backup's label
     */
    private record Version(UUID piece, Moment first, Moment last, int backups, EntryView entry, String label) {
        boolean isSame(EntryView other) {
            // Without a content id, each backup is listed by itself.
            return entry.contentId() != null
                    && Objects.equals(entry.contentId(), other.contentId())
                    && entry.mtimeMicros() == other.mtimeMicros()
                    && entry.size() == other.size()
                    && entry.mode() == other.mode()
                    && entry.type().equals(other.type());
        }
    }

    @Mixin
    private BackupReadOptions.OrAgent readOptions = new BackupReadOptions.OrAgent();

    @Override
    public boolean readsBackupsLocally() {
        return readOptions.isLocal();
    }

    /** Lists the selected path in a backup; empty if the backup does not contain it. */
    private interface Lister {
        Optional<List<EntryView>> list(BackupSelection choice) throws IOException;
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws IOException {
        UUID client = BackupSelection.find(cluster, file, null).piece().client();
        Lister byAgent = choice -> {
            var listing = new Requests.Listing(choice.piece().piece(), choice.path(), false, null, null);
            return BackupSelection.ifFound(() -> cluster.read(api -> api.ls(listing)));
        };
        return printVersions(BackupSelection.containing(cluster, client, path()), byAgent, output);
    }

    @Override
    public int runLocally(CommandOutput output) throws Exception {
        try (BackupReader backups = readOptions.local.open(options, output)) {
            String client = backups.source()
                    .find(file, null, Unclean.TAKE)
                    .piece()
                    .client()
                    .toString();
            return printVersions(
                    BackupSelection.containing(backups.listBackups(client).stream(), path()),
                    choice -> {
                        try {
                            return Optional.of(backups.listEntries(choice.piece(), choice.path(), false));
                        } catch (PieceListingJob.NotFound e) {
                            return Optional.empty();
                        }
                    },
                    output);
        }
    }

    private String path() {
        if (!file.contains(":/")) {
            throw CliException.usage("'" + file + "' names no file.", "Name one: CLIENT:/PATH.");
        }
        return file.substring(file.indexOf(':') + 1);
    }

    private int printVersions(List<BackupSelection> all, Lister lister, CommandOutput output) throws IOException {
        List<Version> versions = new ArrayList<>();
        int searched = Math.min(limit, all.size());
        try (CommandOutput.Progress progress = output.progress()) {
            for (int i = 0; i < searched; i++) {
                progress.show("Backup " + (i + 1) + " of " + searched);
                BackupSelection choice = all.get(i);
                lister.list(choice).ifPresent(found -> addVersion(versions, choice, found));
            }
        }
        CliFormat.Table table = new CliFormat.Table("MODIFIED", ">SIZE", "BACKED UP", ">BACKUPS", "BACKUP ID", "LABEL");
        for (Version v : versions) {
            table.row(
                    CliFormat.time(Moment.of(v.entry().mtimeMicros())),
                    CliFormat.count(v.entry().size()),
                    CliFormat.time(v.first()) + (v.backups() == 1 ? "" : " to " + CliFormat.time(v.last())),
                    CliFormat.count(v.backups()),
                    v.piece().toString(),
                    v.label());
        }
        String versionsText =
                table.isEmpty() ? "None of the newest " + searched + " backups has " + file + ".\n" : table.toString();
        String limitHint = all.size() > searched
                ? CliFormat.count(all.size() - searched) + " older backups were not searched; see --limit.\n"
                : "";
        output.result(versions, versionsText + limitHint);
        return versions.isEmpty() ? ExitCode.FAILED : ExitCode.DONE;
    }

    /** Whether an entry is the requested file. A source that is a single file is listed under its own name. */
    private static boolean isRequestedFile(EntryView found, BackupSelection choice) {
        return found.path().equals(choice.path())
                || choice.path().isEmpty()
                        && "1".equals(choice.piece().optional().get("files"))
                        && choice.piece().root().endsWith("/" + found.path());
    }

    private void addVersion(List<Version> versions, BackupSelection choice, List<EntryView> found) {
        if (found.size() != 1 || !isRequestedFile(found.getFirst(), choice)) {
            throw CliException.usage(file + " is a folder.", "Name a file in it; see: holdfast ls " + file + ".");
        }
        EntryView entry = found.getFirst();
        Moment time = choice.piece().backupTime();
        if (!versions.isEmpty() && versions.getLast().isSame(entry)) {
            Version last = versions.removeLast();
            versions.add(new Version(last.piece(), time, last.last(), last.backups() + 1, last.entry(), last.label()));
        } else {
            versions.add(new Version(
                    choice.piece().piece(),
                    time,
                    time,
                    1,
                    entry,
                    choice.piece().facts().labelOf(choice.absolutePath()).word()));
        }
    }
}
