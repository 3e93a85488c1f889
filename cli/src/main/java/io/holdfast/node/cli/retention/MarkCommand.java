package io.holdfast.node.cli.retention;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.LifetimeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ShortId;
import io.holdfast.standard.FileChanges;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Marks a backup as good or bad. */
@Command(
        name = "mark",
        description = {
            "Mark a backup good or bad, as after a ransomware alert.",
            "The mark also applies to the client's later backups, up to the next mark."
        },
        footer = {"", "Example: holdfast mark 0192f3c4 bad --reason 'encrypted; case 4711'"})
public final class MarkCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "BACKUP", description = "See: holdfast backups.")
    private @Nullable ShortId backup;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "MARK",
            description = "good or bad. Without it, shows the backup's mark and changes.")
    private @Nullable String newMark;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
    private @Nullable String reason;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        UUID id = Objects.requireNonNull(backup).resolveBackup(cluster);
        String mark = newMark;
        if (mark == null) {
            PieceView piece = cluster.read(api -> api.piece(id));
            output.result(piece, describe(piece));
            return ExitCode.DONE;
        }
        Saved<LifetimeApi.Marking> saved = cluster.write(api -> api.mark(new LifetimeApi.Marking(id, mark, reason)));
        output.printSaved(
                saved,
                "Backup %s is marked %s, and so are later ones up to the next mark."
                        .formatted(id, saved.result().mark()));
        return ExitCode.DONE;
    }

    private static String describe(PieceView piece) {
        return """
        The backup of %s of %s is %s.
        Changed files: %s.
        See its files:  holdfast ls %s
        Judge it:       holdfast mark %s good|bad
        Restore:        holdfast restore %s --last-clean --target DIR\
        """.formatted(
                        piece.clientName(),
                        CliFormat.time(piece.backupTime()),
                        piece.optional().getOrDefault(BackupMark.FIELD, "not marked"),
                        FileChanges.of(piece.optional()).map(FileChanges::words).orElse("unknown"),
                        piece.piece(),
                        piece.piece(),
                        piece.clientName());
    }
}
