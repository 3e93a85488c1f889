package io.holdfast.node.cli.browse;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.Copies;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.FileChanges;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists the backups in the catalog or in a store. */
@Command(
        name = "backups",
        description = "List the backups that can be restored, newest first.",
        footer = {"", "Example: holdfast backups --client crit", "         holdfast backups --store /mnt/disk"})
public final class BackupsCommand extends ApiCommand {
    @Option(names = "--client", paramLabel = "CLIENT", description = "Only this client's.")
    private @Nullable String client;

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "50",
            description = "Maximum number of backups. Default: ${DEFAULT-VALUE}.")
    private int limit;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "With --store: also read the backups' labels and their clients' present names.")
    private @Nullable Path passphraseFile;

    @Mixin
    private StoreOptions stores = new StoreOptions();

    @Override
    public boolean readsBackupsLocally() {
        return stores.isGiven();
    }

    @Override
    public int runLocally(CommandOutput output) throws Exception {
        try (StoreBackups store = stores.open(null, output)) {
            if (passphraseFile != null) {
                try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
                    store.readClusterState(Optional.of(passphrase.chars()));
                }
            }
            List<PieceView> all = client == null ? store.all() : store.listBackups(client);
            printStoreBackups(all.stream().limit(Math.max(1, limit)).toList(), all.size(), output);
            return store.isDamaged() ? ExitCode.INCOMPLETE : ExitCode.DONE;
        }
    }

    private void printStoreBackups(List<PieceView> pieces, int total, CommandOutput output) {
        CliFormat.Table table =
                new CliFormat.Table("BACKUP", "CLIENT", "BACKED UP", ">SIZE", ">FILES", "LABEL", "MACHINE", "WHAT");
        for (PieceView piece : pieces) {
            table.row(
                    piece.piece().toString(),
                    piece.clientName(),
                    CliFormat.time(piece.backupTime()),
                    CliFormat.bytes(piece.sizeBytes()),
                    formatFileCount(piece),
                    piece.facts().labelWords(),
                    piece.facts().machineName(),
                    formatSources(piece));
        }
        output.result(pieces, table.toStringOr("The store has no backups."));
        output.note("A store may also have backups that have expired."
                + (passphraseFile == null
                        ? " To see which are suspect, bad or incomplete, add --passphrase-file."
                        : ""));
        if (total > pieces.size()) {
            output.note(CliFormat.count(total - pieces.size()) + " older ones are not shown; raise --limit.");
        }
    }

    private static String formatFileCount(PieceView piece) {
        return piece.optional().getOrDefault("files", "-")
                + (piece.optional().containsKey("leftOut")
                        ? ", without " + piece.optional().get("leftOut")
                        : "");
    }

    private static String formatSources(PieceView piece) {
        return piece.sources().stream()
                .map(s ->
                        piece.lacks().stream().anyMatch(lost -> ClientResource.isIn(lost, s)) ? s + " (incomplete)" : s)
                .collect(Collectors.joining(", "));
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        Set<String> unreachable = new LinkedHashSet<>();
        Function<Requests.PieceFilter, List<PieceView>> fetchPage = filter ->
                cluster.readNewest(false, api -> PagedPieceFetcher.fetchAvailable(api, filter, unreachable::add));
        List<PieceView> pieces = limit > Requests.PieceFilter.MOST
                ? PagedPieceFetcher.stream(client, fetchPage).limit(limit).toList()
                : fetchPage.apply(new Requests.PieceFilter(client, limit));
        if (unreachable.isEmpty() || !pieces.isEmpty() || output.isJson()) {
            printCatalogBackups(pieces, output);
        }
        unreachable.forEach(who -> output.note("This list may be incomplete. " + who));
        return unreachable.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
    }

    private void printCatalogBackups(List<PieceView> pieces, CommandOutput output) {
        CliFormat.Table table = new CliFormat.Table(
                "BACKUP",
                "CLIENT",
                "TYPE",
                "BACKED UP",
                "EXPIRES",
                ">SIZE",
                ">FILES",
                ">NEW DATA",
                "CHANGED FILES",
                "SAFETY",
                "COPIES",
                "CATALOG",
                "LABEL",
                "MACHINE",
                "WHAT");
        for (PieceView piece : pieces) {
            String markSuffix =
                    BackupMark.warningOf(piece).map(mark -> " " + mark).orElse("");
            String stateSuffix = piece.state().equals("NORMAL") ? "" : " " + piece.state();
            String siteSuffix =
                    piece.keptAt().size() == 1 ? ", only at " + piece.keptAt().getFirst() : "";
            table.row(
                    piece.piece().toString(),
                    piece.clientName(),
                    piece.type(),
                    CliFormat.time(piece.backupTime()),
                    piece.expiry() != null
                            ? CliFormat.time(piece.expiry())
                            : piece.byPolicy() ? "by its policy" : "never",
                    CliFormat.bytes(piece.sizeBytes()),
                    formatFileCount(piece),
                    piece.storedBytes().map(CliFormat::bytes).orElse("-"),
                    FileChanges.of(piece.optional()).map(FileChanges::words).orElse("-"),
                    JobCommandSupport.formatProtection(piece.protection()) + markSuffix + stateSuffix + siteSuffix,
                    Copies.of(piece).map(Copies::words).orElse("unknown"),
                    piece.originCatalog(),
                    piece.facts().labelWords(),
                    piece.facts().machineName(),
                    formatSources(piece));
        }
        output.result(
                pieces,
                table.isEmpty()
                        ? "No backups%s yet. Create one: holdfast backup CLIENT"
                                .formatted(client == null ? "" : " of " + client)
                        : table.toString());
    }
}
