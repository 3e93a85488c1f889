package io.holdfast.node.cli.browse;

import io.holdfast.agent.piece.OmissionReport;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.CatalogOmissions;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.CommonOptions;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/** Base class of the commands that decrypt backups on this machine. */
abstract class BackupReadCommand implements Callable<Integer> {
    /** Help text for the parameter that selects a backup. */
    static final String BACKUP_HELP =
            "CLIENT:/PATH for the newest backup of that, or a backup's id or id prefix, or ID:/PATH.";

    static final String AT_HELP = "As it was then: yesterday, 2026-12-19, '2026-12-19 14:30', 3h or 2d ago.";

    static final String LAST_CLEAN_HELP =
            "Use the newest backup that is neither suspect nor bad. Without this, such a backup is refused.";

    @Mixin
    private BackupReadOptions readOptions = new BackupReadOptions();

    @Mixin
    private CommonOptions options = new CommonOptions();

    @Override
    public final Integer call() throws Exception {
        CommandOutput output = options.output();
        validateOptions(output);
        try (BackupReader backups = readOptions.open(options, output)) {
            return run(backups, output);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Validates the command line before any store is read or the passphrase is requested. */
    void validateOptions(CommandOutput output) throws IOException {}

    /** Runs the command and returns its exit code. */
    abstract int run(BackupReader backups, CommandOutput output) throws Exception;

    /** Finds a backup, and prints which one was selected. */
    static BackupSelection selectBackup(
            BackupReader backups, String text, @Nullable String at, boolean lastClean, CommandOutput output)
            throws IOException {
        BackupSelection choice = backups.find(text, at, lastClean ? Unclean.SKIP : Unclean.REFUSE, output::note);
        choice.print(output);
        return choice;
    }

    /**
     * Prints what a backup lacks, according to its manifest and its catalog row.
     *
     * @param paths the paths being read, relative to the backup's root; empty for all
     * @return the number of warnings
     */
    static int warnOfOmissions(PieceView backup, PieceReader piece, List<String> paths, CommandOutput output)
            throws IOException {
        OmissionReport report = OmissionReport.of(piece, paths);
        List<String> warnings = new ArrayList<>(report.lines());
        for (String lost : backup.lacks()) {
            String at = Source.path(lost);
            if (paths.isEmpty()
                    || paths.stream()
                            .map(path -> BackupSelection.join(backup.root(), path))
                            .anyMatch(path -> ClientResource.overlap(path, at))) {
                warnings.add("The backup lacks " + lost + ", or most of it");
            }
        }
        if (report.totalCount() == 0) {
            CatalogOmissions counted = new CatalogOmissions(backup.type(), backup.optional());
            counted.warning().ifPresent(warnings::add);
            counted.note().ifPresent(output::note);
        }
        warnings.forEach(warning -> output.note("warning: " + LogSanitizer.of(warning)));
        return warnings.size();
    }

    /** Returns the error for a selected path that the backup does not contain. */
    static CliException notInBackup(BackupSelection choice) {
        return CliException.failed(
                choice.absolutePath() + " is not in backup " + choice.piece().piece() + ".",
                "Choose another backup, or list this one; see: holdfast ls --help");
    }
}
