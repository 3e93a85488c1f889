package io.holdfast.node.cli.browse;

import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.jobs.ReadGrantIssuer;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists the files in a backup. */
@Command(
        name = "ls",
        description =
                "List the files in a backup. File names are encrypted, so an agent reads them. With --no-agent or --store, this command does.",
        footer = {
            "",
            "Example: holdfast ls db1:/etc --at yesterday",
            "         holdfast ls 0192... docs",
            "         holdfast ls db1:/etc --store /mnt/disk",
            "         holdfast ls 0192... -r --via other --passphrase-file passphrase.txt"
        })
public final class LsCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "BACKUP", description = BackupSelection.HELP)
    private String backupSpec = "";

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "With CLIENT:/PATH: as it was then; see: holdfast restore --help.")
    private @Nullable String at;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "PATH",
            defaultValue = "",
            description = "Below the backup's root. Default: the root.")
    private String relativePath = "";

    @Option(names = "-r", description = "List recursively.")
    private boolean recursive;

    @Option(
            names = "--via",
            paramLabel = "CLIENT",
            description = "Whose agent opens it. Default: the backup's own client.")
    private @Nullable String viaClient;

    @Mixin
    private BackupReadOptions.OrAgent readOptions = new BackupReadOptions.OrAgent();

    @Override
    public boolean readsBackupsLocally() {
        return readOptions.isLocal();
    }

    @Override
    public int runLocally(CommandOutput output) throws Exception {
        try (BackupReader backups = readOptions.local.open(options, output)) {
            BackupSelection choice = backups.find(backupSpec, at, Unclean.TAKE, output::note);
            printEntries(backups.listEntries(choice.piece(), path(choice), recursive), path(choice), output);
            return ExitCode.DONE;
        }
    }

    private String path(BackupSelection choice) {
        return choice.path().isEmpty() || relativePath.isEmpty()
                ? choice.path() + relativePath
                : choice.path() + "/" + relativePath;
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws Exception {
        BackupSelection choice = BackupSelection.find(cluster, backupSpec, at);
        choice.warnings().forEach(output::note);
        UUID piece = choice.piece().piece();
        String path = path(choice);
        String grant = viaClient == null
                ? null
                : ReadGrantIssuer.issue(cluster, piece, viaClient, readOptions.local.passphraseFile, output);
        List<EntryView> entries =
                cluster.read(api -> api.ls(new Requests.Listing(piece, path, recursive, viaClient, grant)));
        printEntries(entries, path, output);
        return ExitCode.DONE;
    }

    private static void printEntries(List<EntryView> entries, String path, CommandOutput output) {
        StringBuilder text = new StringBuilder();
        if (entries.isEmpty()) {
            text.append(path.isEmpty() ? "The backup is empty." : "Nothing below " + path + ".");
        } else {
            CliFormat.Table table = new CliFormat.Table("MODE", ">UID", ">GID", ">SIZE", "MODIFIED", "PATH");
            for (EntryView e : entries) {
                if (e.tellsOfMore()) {
                    continue;
                }
                table.row(
                        CliFormat.mode(
                                Objects.requireNonNullElse(e.blockDevice(), false) ? "block device" : e.type(),
                                e.mode()),
                        Integer.toString(e.uid()),
                        Integer.toString(e.gid()),
                        CliFormat.count(e.size()),
                        CliFormat.time(Moment.of(e.mtimeMicros())),
                        e.linkTarget() == null ? e.path() : e.path() + " -> " + e.linkTarget());
            }
            text.append(table);
            if (entries.getLast().tellsOfMore()) {
                text.append('\n').append(entries.getLast().path());
            }
        }
        output.result(entries, text.toString());
    }
}
