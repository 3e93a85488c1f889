package io.holdfast.node.cli.imports;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.importers.format1.Format1Cluster;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Imports a stopped cluster of format 1. */
@Command(
        name = "holdfast-1",
        description = "Import the clients, policies, holds and backups of a stopped cluster of format 1.",
        footer = {"", "Example: holdfast import holdfast-1 /srv/old-cluster"})
final class Format1ImportCommand extends ImportCommand.Base {
    /** A backup that keeps its old policy must be exempt from expiry only until its holds are placed. */
    private static final Duration EXPIRY_GRACE = Duration.ofDays(1);

    @Parameters(
            index = "0",
            paramLabel = "FOLDER",
            description = "The old cluster's folder, or one node's. Nothing in it is changed.")
    private Path folder = Path.of("");

    @Option(
            names = "--old-passphrase-file",
            paramLabel = "FILE",
            description = "First line: the old cluster's passphrase. Default: the same as this cluster's.")
    private @Nullable Path oldPassphraseFile;

    @Override
    int run(ClusterClient cluster, char[] passphrase, CommandOutput output) throws IOException, InterruptedException {
        try (Format1Cluster old = Format1Cluster.open(folder)) {
            List<Format1Cluster.Backup> backups = unlockBackups(old, passphrase);
            BackupImporter importer = new BackupImporter(cluster, output, passphrase);
            Format1Configuration configuration = new Format1Configuration(cluster, output, passphrase, importer::warn);
            configuration.importResources(old.resources());
            Map<UUID, UUID> newIds = new HashMap<>();
            for (Format1Cluster.Backup backup : backups) {
                Resource client = configuration
                        .findClient(backup.client(), backup.clientName())
                        .orElse(null);
                if (client == null) {
                    importer.warn("Backup %s was not imported: add a client %s, and run this again."
                            .formatted(backup.piece(), backup.clientName()));
                    continue;
                }
                importer.importBackup(
                                client,
                                backup.content(),
                                configuration.hasOldPolicy(client) ? EXPIRY_GRACE : Duration.ofDays(keepDays),
                                backup.expiryMicros())
                        .ifPresent(id -> newIds.put(backup.piece(), id));
                configuration.placeHolds(
                        old.holds().stream()
                                .filter(hold -> hold.piece().equals(Optional.of(backup.piece()))
                                        || hold.client().equals(Optional.of(backup.client())))
                                .toList(),
                        newIds);
            }
            configuration
                    .placeHolds(old.holds(), newIds)
                    .forEach(hold ->
                            importer.warn("The hold '%s' was not placed, because what it names was not imported."
                                    .formatted(hold.reason())));
            old.warnings().forEach(importer::warn);
            return importer.finish(
                    "Old agents cannot talk to this cluster, and status counts no backup of a client until its new agent has made one. For each client's join command: holdfast client enrol NAME");
        }
    }

    private List<Format1Cluster.Backup> unlockBackups(Format1Cluster old, char[] currentPassphrase) throws IOException {
        char[] passphrase =
                oldPassphraseFile == null ? currentPassphrase.clone() : PassphraseReader.read(oldPassphraseFile, false);
        try {
            return old.backups(passphrase);
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The passphrase does not open the cluster in %s; nothing was imported.".formatted(folder),
                    "Give its own with --old-passphrase-file raw:FILE.");
        } finally {
            Arrays.fill(passphrase, '\0');
        }
    }
}
