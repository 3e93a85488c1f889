package io.holdfast.common.config;

import io.holdfast.common.InputFiles;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The contents of {@code portal.yml}.
 *
 * @param listen the address for browsers
 * @param identity the folder of the portal's keys
 * @param https the folder that may hold the company's HTTPS certificate
 * @param nodes the REST endpoints of some nodes at both sites, through which the others are discovered
 * @param data the folder of the embedded database
 * @param mariaDb if present, stores the statistics instead of the embedded database
 */
public record PortalConfig(
        Endpoint listen, Path identity, Path https, List<Endpoint> nodes, Path data, Optional<MariaDb> mariaDb) {
    /** The property that enables the portal's beans. */
    public static final String ENABLED_PROPERTY = "holdfast.portal";

    /** The portal's own database. The first line of {@code passwordFile} is the password. */
    public record MariaDb(String url, String user, Path passwordFile) {}

    public static final int DEFAULT_PORT = 8686;

    private static final String ADDRESS_FORMAT = "HOST:PORT";
    private static final int MAX_FILE_BYTES = 64 << 10;

    public PortalConfig {
        nodes = List.copyOf(nodes);
    }

    /** Returns the text of a new {@code portal.yml}. */
    public static String initialYaml(Endpoint listen, List<Endpoint> nodes) {
        return "# The data owners' portal. A certificate for browsers goes into the folder https: cert.pem and key.pem.\n"
                + "listen: '"
                + listen
                + "'\nidentity: identity\nnodes:\n"
                + nodes.stream().map(node -> "  - '" + node + "'\n").collect(Collectors.joining());
    }

    /**
     * Reads a configuration file. Relative paths are resolved against its folder.
     *
     * @throws ConfigException listing all problems
     */
    public static PortalConfig load(Path file) throws IOException, ConfigException {
        if (Files.size(file) > MAX_FILE_BYTES) {
            throw new ConfigException(file + " is larger than any portal.yml. Name the one in the portal's folder.");
        }
        List<ConfigException.Problem> problems = new ArrayList<>();
        YamlSection root =
                YamlSection.read(file.toString(), InputFiles.readText(file), "listen, identity and nodes", problems);
        Optional<Endpoint> listen = root.value("listen", true, ADDRESS_FORMAT, PortalConfig::address);
        Optional<String> identity = root.text("identity", true, "a folder");
        List<String> nodes =
                root.list("nodes", true, ADDRESS_FORMAT, text -> address(text).isPresent());
        Optional<MariaDb> mariaDb =
                root.has("mariadb") ? mariaDb(root.section("mariadb", true), file) : Optional.empty();
        root.reportUnknownKeys();
        if (!problems.isEmpty()) {
            throw new ConfigException(file.toString(), problems);
        }
        return new PortalConfig(
                listen.orElseThrow(),
                file.resolveSibling(identity.orElseThrow()),
                file.resolveSibling("https"),
                nodes.stream().map(Endpoint::parse).toList(),
                file.resolveSibling("data"),
                mariaDb);
    }

    private static Optional<MariaDb> mariaDb(YamlSection section, Path file) {
        Optional<String> url = section.value(
                "url",
                true,
                "jdbc:mariadb://HOST:PORT/DATABASE",
                text -> Optional.of(text).filter(_ -> text.startsWith("jdbc:mariadb://")));
        Optional<String> user = section.text("user", true, "the database's user");
        Optional<String> password = section.text("passwordFile", true, "a file whose first line is the password");
        section.reportUnknownKeys();
        return url.flatMap(u -> user.flatMap(who -> password.map(p -> new MariaDb(u, who, file.resolveSibling(p)))));
    }

    private static Optional<Endpoint> address(String text) {
        try {
            return Optional.of(Endpoint.parse(text)).filter(at -> at.port().isPresent());
        } catch (FormatException e) {
            return Optional.empty();
        }
    }
}
