package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogDatabaseCopier;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeYamlEditor;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.stores.CatalogLocation;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.state.ClusterState;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The catalog of a stopped node. Holds the catalog's port while open, so that the node cannot start. */
final class OfflineCatalog implements AutoCloseable {
    private final NodeConfig node;
    private final NodeConfig.Catalog catalog;
    private final RecoveryReport report;
    private final InstantSource clock;
    private final ServerSocket portLock;

    OfflineCatalog(NodeConfig node, RecoveryReport report, InstantSource clock) throws IOException {
        this.node = node;
        this.report = report;
        this.clock = clock;
        this.catalog = node.catalog()
                .orElseThrow(() -> ApiException.usage(
                        "Node " + node.node() + " serves no catalog.",
                        "See where each is served: holdfast catalog list"));
        String owner = Files.getOwner(node.data()).getName();
        if (System.getProperty("user.name", "").equals("root") && !owner.equals("root")) {
            throw ApiException.usage(
                    "%s belongs to %s, who could not use what root writes there.".formatted(node.data(), owner),
                    "Run this as that user: runuser -u " + owner + " -- ...");
        }
        int number = node.listen().catalog().orElseThrow();
        this.portLock = new ServerSocket();
        try {
            portLock.bind(new InetSocketAddress(
                    BindAddressChooser.bindHost(node.listen().host()), number));
        } catch (IOException e) {
            portLock.close();
            throw ApiException.refused(
                    "Nothing was done: %s is not free here (%s)."
                            .formatted(node.listen().endpointAt(number), ErrorText.of(e)),
                    "Stop node " + node.node() + ", and run this on its machine.");
        }
    }

    void rebuild(Path store, boolean fromScratch) throws IOException {
        if (fromScratch && catalog.mariaDb().isPresent()) {
            throw ApiException.usage(
                    "--anew does not work with a MariaDB database.",
                    "Name an empty one in " + node.file() + ", and omit --anew.");
        }
        report.progress("Reading the indexes of " + store);
        try (StoreReader reader = new StoreReader(store)) {
            Optional<StateBackupFile> copy = StateBackupFile.read(
                    store, ClusterFolderLayout.readClusterKey(node.identity()), report::addProblem);
            if (copy.isEmpty()) {
                report.addProblem("Store %s has no copy of the cluster state: what failed jobs left is listed, too."
                        .formatted(store));
            }
            if (fromScratch) {
                setAside();
            }
            try (CatalogDatabase database = CatalogLocation.open(node)) {
                ClusterState state = copy.map(c -> c.tail().materialize()).orElse(ClusterState.empty());
                new CatalogRebuild(reader, node.node(), state, report)
                        .rebuildInto(database, CatalogRebuild.rowFilter(node, state), CatalogRebuild.SKIP_RUNNING);
            }
        }
        report.addNextStep("holdfast server --config " + node.file());
    }

    void move(Optional<NodeConfig.MariaDb> to) throws IOException, ConfigException {
        if (to.map(NodeConfig.MariaDb::url).equals(catalog.mariaDb().map(NodeConfig.MariaDb::url))) {
            throw ApiException.usage(
                    "According to %s, catalog %s is in that database already.".formatted(node.file(), catalog.name()),
                    "Let the file name the database that has the rows: the move changes it.");
        }
        Path next = Path.of(node.file() + ".moved");
        DurableFile.write(
                next,
                NodeYamlEditor.withCatalog(InputFiles.readText(node.file()), new NodeConfig.Catalog(catalog.name(), to))
                        .getBytes(StandardCharsets.UTF_8));
        try {
            CatalogDatabaseConfig target = CatalogLocation.databaseConfig(NodeConfig.load(next));
            if (to.isEmpty()) {
                setAside();
            }
            Map<String, Long> rows =
                    CatalogDatabaseCopier.move(CatalogLocation.databaseConfig(node), target, report::progress, () -> {
                        Files.move(next, node.file(), StandardCopyOption.ATOMIC_MOVE);
                        DurableFile.syncParent(node.file());
                    });
            report.addResult(
                    "Catalog %s is in %s now: %d backups, %d rows in all, each read back and compared. The old database is no longer used."
                            .formatted(
                                    catalog.name(),
                                    target.jdbcUrl(),
                                    rows.get("piece"),
                                    rows.values().stream().mapToLong(n -> n).sum()),
                    Map.of("database", target.jdbcUrl(), "rows", rows));
        } finally {
            Files.deleteIfExists(next);
        }
        report.addNextStep("holdfast server --config " + node.file());
    }

    /**
     * Moves the SQLite files to a subfolder, since the folder may be a separate disk. The WAL moves first, so that a new
     * database never finds it.
     */
    private void setAside() throws IOException {
        Path aside = CatalogLocation.folder(node).resolve("before-" + clock.millis());
        for (String name : List.of("catalog.db-wal", "catalog.db-shm", "catalog.db")) {
            if (Files.exists(aside.resolveSibling(name))) {
                Files.move(
                        aside.resolveSibling(name),
                        Files.createDirectories(aside).resolve(name));
            }
        }
        if (Files.exists(aside)) {
            report.addResult(
                    "The SQLite database that was there is set aside in " + aside + ".",
                    Map.of("setAside", aside.toString()));
        }
    }

    @Override
    public void close() throws IOException {
        portLock.close();
    }
}
