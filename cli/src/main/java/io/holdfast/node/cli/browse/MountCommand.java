package io.holdfast.node.cli.browse;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.reader.BackupNamespace;
import io.holdfast.reader.FuseFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows backups as a read-only file system. */
@Command(
        name = "mount",
        description = {
            "Show all backups as a read-only folder, until Ctrl-C or umount.",
            "Paths are CLIENT/TIME/path and CLIENT/latest/path, with times in UTC. It needs the"
                    + " passphrase and the package fuse3, and no agent."
        },
        footer = {"", "Example: holdfast mount /mnt/backups", "         holdfast mount /mnt/backups --store /mnt/disk"})
public final class MountCommand extends BackupReadCommand {
    @Parameters(index = "0", paramLabel = "DIR", description = "An empty folder.")
    private Path mountPoint = Path.of("");

    @Option(names = "--client", paramLabel = "CLIENT", description = "Only this client's backups.")
    private @Nullable String client;

    @Option(
            names = "--allow-other",
            description = "Let other users of this machine read what the backed-up owners and modes allow them.")
    private boolean allowOther;

    private static Path requireFuseLibrary() {
        return FuseFileSystem.findLibrary()
                .filter(_ -> Files.exists(Path.of("/dev/fuse")))
                .orElseThrow(
                        () -> CliException.failed(
                                "This machine has no FUSE: libfuse3 or /dev/fuse is missing.",
                                "Install the package fuse3; in a container, add the device. Without it: holdfast extract --help"));
    }

    @Override
    void validateOptions(CommandOutput output) throws IOException {
        var _ = requireFuseLibrary();
        if (!Files.isDirectory(mountPoint) || ClusterFolderLayout.isOccupied(mountPoint)) {
            throw CliException.usage(mountPoint + " is not an empty folder.", "Create one, and name that.");
        }
    }

    @Override
    int run(BackupReader backups, CommandOutput output) throws IOException, InterruptedException {
        List<PieceView> shown = backups.listBackups(client);
        if (shown.isEmpty()) {
            throw CliException.failed(
                    "There are no backups" + (client == null ? "." : " of " + client + "."), "See: holdfast backups");
        }
        var _ = backups.unlock(shown.getFirst()); // asks for the passphrase now, and checks it
        Path absolute = mountPoint.toRealPath();
        BackupNamespace.Opener opener = backup -> {
            PieceReader piece = backups.open(backup);
            List<String> warnings = new BackupSelection(backup, "").warnings();
            warnings.forEach(output::note);
            if (warnOfOmissions(backup, piece, List.of(), output) + warnings.size() > 0) {
                output.note("That is the backup of %s of %s."
                        .formatted(backup.clientName(), CliFormat.time(backup.backupTime())));
            }
            return piece;
        };
        try (FuseFileSystem files = new FuseFileSystem(
                new BackupNamespace(shown, backups.source()::mayHideBackupOf, Instant.now(), opener), output::note)) {
            Runtime.getRuntime().addShutdownHook(new Thread(files::close, "unmount"));
            files.mount(absolute, requireFuseLibrary(), allowOther);
            output.result(
                    Map.of("folder", absolute.toString(), "backups", shown.size()),
                    "Mounted %s at %s. End with Ctrl-C, or: umount %s"
                            .formatted(Counts.of(shown.size(), "backup"), absolute, absolute));
            FuseFileSystem.awaitUnmount(absolute);
        }
        return ExitCode.DONE;
    }
}
