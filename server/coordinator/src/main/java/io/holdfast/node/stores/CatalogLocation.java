package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeYamlEditor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The location of a node's catalog. */
public final class CatalogLocation {
    private CatalogLocation() {}

    /** Returns the folder of a node's embedded catalog database. */
    public static Path folder(NodeConfig node) {
        return node.data().resolve("catalog");
    }

    /** Opens a node's catalog database. If an embedded one fails to open, the error says how to rebuild it. */
    public static CatalogDatabase open(NodeConfig node) throws IOException {
        CatalogDatabaseConfig database = databaseConfig(node);
        try {
            CatalogDatabase open = CatalogDatabase.open(database);
            open.guardAgainstRollback(node.data().resolve("catalog.mark"));
            return open;
        } catch (IOException cause) {
            throw node.catalog().flatMap(NodeConfig.Catalog::mariaDb).isPresent()
                    ? cause
                    : new IOException(
                            "%s\nIf it is damaged, rebuild it from the store: holdfast catalog rebuild --anew --config %s"
                                    .formatted(ErrorText.of(cause), node.file()),
                            cause);
        }
    }

    /** Adds a catalog to the {@code node.yml} of a node that has none. The file is changed only if the result loads. */
    public static void assign(NodeConfig node, String name, int port) throws IOException, ConfigException {
        Path file = node.file().toRealPath();
        Path next = Path.of(node.file() + ".next");
        byte[] text = NodeYamlEditor.withCatalogServerRole(InputFiles.readText(file), node.roles(), name, port)
                .getBytes(StandardCharsets.UTF_8);
        DurableFile.write(next, text);
        try {
            var _ = NodeConfig.load(next);
        } finally {
            Files.delete(next);
        }
        DurableFile.write(file, text);
    }

    /** Returns the configuration of a node's catalog database: embedded, unless {@code node.yml} names a server. */
    public static CatalogDatabaseConfig databaseConfig(NodeConfig node) throws IOException {
        Path home = Files.createDirectories(folder(node));
        // SQLite's driver unpacks its native library here, because the system's temporary folder
        // may be mounted noexec.
        System.setProperty("org.sqlite.tmpdir", home.toString());
        Optional<NodeConfig.MariaDb> mariaDb = node.catalog().flatMap(NodeConfig.Catalog::mariaDb);
        return mariaDb.isEmpty()
                ? CatalogDatabaseConfig.embedded(home)
                : CatalogDatabaseConfig.of(
                        mariaDb.get().url(),
                        mariaDb.get().user(),
                        InputFiles.readFirstLine(mariaDb.get().passwordFile()));
    }
}
