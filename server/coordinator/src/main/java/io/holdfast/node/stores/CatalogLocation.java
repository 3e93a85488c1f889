package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeYamlEditor;
import io.holdfast.standard.TextFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The location of a node's catalog. */
public final class CatalogLocation {
    private CatalogLocation() {}

    /** The folder of its embedded database. */
    public static Path folder(NodeConfig node) {
        return node.data().resolve("catalog");
    }

    /** Opens its database; an embedded one that does not open is told with what to do. */
    public static CatalogDatabase open(NodeConfig node) throws IOException {
        CatalogDatabaseConfig database = database(node);
        try {
            return CatalogDatabase.open(database);
        } catch (IOException cause) {
            throw node.catalog().flatMap(NodeConfig.Catalog::mariaDb).isPresent()
                    ? cause
                    : new IOException(
                            ErrorText.of(cause)
                                    + "\nIf it is damaged, rebuild it from the store: holdfast catalog rebuild --anew --config "
                                    + node.file(),
                            cause);
        }
    }

    /** Writes into the {@code node.yml} of a node without a catalog that it serves this one; a text that would not load is not kept. */
    public static void assign(NodeConfig node, String name, int port)
            throws IOException, ConfigException {
        Path file = node.file().toRealPath();
        Path next = Path.of(node.file() + ".next");
        byte[] text =
                NodeYamlEditor.serving(
                                TextFiles.decode(InputFiles.read(file)), node.roles(), name, port)
                        .getBytes(StandardCharsets.UTF_8);
        DurableFile.write(next, text);
        try {
            var _ = NodeConfig.load(next);
        } finally {
            Files.delete(next);
        }
        DurableFile.write(file, text);
    }

    /** Its database, ready to be opened: the embedded one, unless {@code node.yml} names another. */
    public static CatalogDatabaseConfig database(NodeConfig node) throws IOException {
        Path home = Files.createDirectories(folder(node));
        // Where SQLite's driver unpacks its native part: the system's folder may forbid programs.
        System.setProperty("org.sqlite.tmpdir", home.toString());
        Optional<NodeConfig.MariaDb> mariaDb = node.catalog().flatMap(NodeConfig.Catalog::mariaDb);
        return mariaDb.isEmpty()
                ? CatalogDatabaseConfig.embedded(home)
                : CatalogDatabaseConfig.of(
                        mariaDb.get().url(),
                        mariaDb.get().user(),
                        TextFiles.firstLine(InputFiles.read(mariaDb.get().passwordFile())));
    }
}
