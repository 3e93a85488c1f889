package io.holdfast.node.cli.browse;

import io.holdfast.agent.files.RestoreJob;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.common.PathBytes;
import io.holdfast.node.api.Counts;
import io.holdfast.node.cli.jobs.RestoreCommand;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores files onto this machine, without an agent. */
@Command(
        name = "extract",
        description = {
            "Restore files into a folder on this machine, also from a bare store.",
            "It needs the passphrase, and no agent. Exit code 1: some files are damaged; the others were"
                    + " restored. Exit code 6: done, with warnings."
        },
        footer = {
            "",
            "Example: holdfast extract db1:/etc/fstab --store /mnt/disk --target .",
            "         holdfast extract db1:/srv --at yesterday --target /tmp/srv"
        })
public final class ExtractCommand extends BackupReadCommand {
    private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(250);

    @Parameters(index = "0", paramLabel = "BACKUP", description = BACKUP_HELP)
    private String backupSpec = "";

    @Option(names = "--at", paramLabel = "TIME", description = AT_HELP)
    private @Nullable String at;

    @Option(names = "--last-clean", description = LAST_CLEAN_HELP)
    private boolean lastClean;

    @Option(
            names = "--target",
            required = true,
            paramLabel = "DIR",
            description = "It receives the contents of the chosen folder; a file keeps its name.")
    private Path target = Path.of("");

    @Option(names = "--include", paramLabel = "PATH", description = "Extract only this path. May be repeated.")
    private List<String> include = List.of();

    @Option(
            names = "--overwrite",
            arity = "0..1",
            fallbackValue = "always",
            paramLabel = "WHICH",
            preprocessor = RestoreCommand.OverwriteArgument.class,
            description = "What to do with files that exist: always, older, changed or never, as for restore.")
    private @Nullable String overwrite;

    @Option(
            names = "--numeric-owners",
            description = "Give files the user and group numbers of the backup. Default: by name, where known.")
    private boolean numericOwners;

    /** @param kept the number of existing files that were left unchanged */
    record Extracted(UUID backup, String target, long files, long bytes, long kept, int errors, int warnings) {}

    @Override
    int run(BackupReader backups, CommandOutput output) throws Exception {
        BackupSelection choice = selectBackup(backups, backupSpec, at, lastClean, output);
        BackupReader.Unlocked backup = backups.unlock(choice.piece());
        PieceReader piece = backups.open(choice.piece());
        int omissions = warnOfOmissions(choice.piece(), piece, choice.resolveIncludes(include), output);
        if (piece.entry(choice.path()).isEmpty()) {
            throw notInBackup(choice);
        }
        Path folder = target.toAbsolutePath().normalize();
        RestoreJob.Spec job = new RestoreJob.Spec(
                UUID.randomUUID(),
                choice.piece().piece(),
                backup.header(),
                PathBytes.of(folder),
                choice.path(),
                choice.resolveIncludes(include),
                overwrite == null ? Overwrite.REFUSE : Overwrite.ofWord(overwrite),
                numericOwners,
                false,
                false,
                Math.min(8, Runtime.getRuntime().availableProcessors()));
        RestoreJob.Result done = restore(job, backup, output);
        output.result(
                new Extracted(
                        job.piece(),
                        folder.toString(),
                        done.files(),
                        done.bytes(),
                        done.kept(),
                        done.errors(),
                        done.warnings() + omissions),
                "Extracted %s (%s of data) to %s%s%s."
                        .formatted(
                                Counts.of(done.files(), "file"),
                                CliFormat.bytes(done.bytes()),
                                folder,
                                done.kept() == 0
                                        ? ""
                                        : "; %s kept as they were".formatted(CliFormat.count(done.kept())),
                                done.errors() == 0
                                        ? ""
                                        : "; %s, listed above".formatted(Counts.of(done.errors(), "error"))));
        return done.errors() > 0
                ? ExitCode.FAILED
                : done.warnings() + omissions > 0 ? ExitCode.INCOMPLETE : ExitCode.DONE;
    }

    private static RestoreJob.Result restore(RestoreJob.Spec job, BackupReader.Unlocked backup, CommandOutput output)
            throws IOException {
        try (CommandOutput.Progress progress = output.progress();
                ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor()) {
            JobMonitor monitor =
                    new JobMonitor((level, path, message) -> progress.note(formatLogLine(level, path, message)));
            var _ = ticker.scheduleWithFixedDelay(
                    () -> progress.show(
                            Counts.of(monitor.files(), "file") + "  " + CliFormat.bytes(monitor.bytesRead())),
                    PROGRESS_INTERVAL.toMillis(),
                    PROGRESS_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
            return new RestoreJob(job, backup.key(), backup.storage(), monitor).run();
        }
    }

    private static String formatLogLine(LogLine.Level level, String path, String message) {
        return Letters.lower(level.name()) + ": " + (path.isEmpty() ? "" : path + ": ") + message;
    }
}
