package io.holdfast.node.cli.retention;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ShortId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Expires backups by id. */
@Command(
        name = "expire",
        description = {
            "Expire backups regardless of their policy. All or nothing: refused if any is locked or under a legal hold.",
            "For a week (undeleteSeconds in node.yml) it can be undone: holdfast undelete. After"
                    + " that they cannot be restored, and data that only they use is deleted at each site.",
            "--client expires a client's orphaned data: stored, but in no catalog and without a known job. If all catalogs have lost rows, these are real backups: rebuild a catalog first. For a revoked client it also expires backups that only the passive site has."
        },
        footer = {"", "Example: holdfast expire 0192f3c4-5e6f-7a8b-9c0d-1e2f3a4b5c6d --reason 'wrong folder'"})
public final class ExpireCommand extends ApiCommand {
    @Parameters(arity = "0..*", paramLabel = "BACKUP", description = "See: holdfast backups.")
    private List<ShortId> backupIds = List.of();

    @Option(
            names = "--client",
            paramLabel = "CLIENT",
            description =
                    "Also its backups that the active site does not list, at most 1,000 at a time. Each BACKUP must be its own.")
    private @Nullable String client;

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (backupIds.isEmpty() && client == null) {
            throw ApiException.usage("Name a backup, or a client", "See: holdfast expire --help");
        }
        List<UUID> pieces =
                backupIds.stream().map(id -> id.resolveBackup(cluster)).toList();
        if (client != null) {
            requireOwnedBy(client, pieces, cluster);
        }
        String named = Counts.of(pieces.size(), "backup");
        String what = client == null
                ? named + (pieces.size() == 1 ? " is" : " are")
                : "%s backups of client %s that the active site does not list are"
                        .formatted(pieces.isEmpty() ? "All" : named + ", and all", client);
        confirmation.require(cluster, what + " to expire.", output);
        var request = new Requests.Expire(pieces, cluster.context().operator(), confirmation.reason(), client);
        Saved<List<ExpiryView>> saved = cluster.write(api -> api.expire(request));
        CliFormat.Table table = new CliFormat.Table("BACKUP", "EXPIRES", "BY", "REASON");
        for (ExpiryView one : saved.result()) {
            table.row(one.piece().toString(), CliFormat.time(one.expired()), one.who(), one.reason());
        }
        output.printSaved(
                saved,
                table
                        + (saved.result().stream().anyMatch(ExpiryView::canBeTakenBack)
                                ? "Until then it can be undone: holdfast undelete BACKUP"
                                : "Garbage collection frees the space; see: holdfast gc status"));
        return ExitCode.DONE;
    }

    private static void requireOwnedBy(String client, List<UUID> pieces, ClusterClient cluster) {
        for (UUID id : pieces) {
            PieceView piece = cluster.read(api -> api.piece(id));
            if (!piece.clientName().equals(client) && !piece.client().toString().equals(client)) {
                throw ApiException.usage(
                        "Nothing expires: backup %s is of client %s, not of %s"
                                .formatted(id, piece.clientName(), client),
                        "See: holdfast backups --client " + client);
            }
        }
    }
}
