package io.holdfast.node.config;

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
 * A {@code portal.yml}.
 *
 * @param listen where browsers reach the portal
 * @param identity its folder of keys
 * @param https the folder that may hold the company's certificate for browsers
 * @param nodes the REST API of some nodes of both sites; they tell of the others
 */
public record PortalConfig(Endpoint listen, Path identity, Path https, List<Endpoint> nodes) {
    /** Where a portal listens unless it is told otherwise. */
    public static final int PORT = 8686;

    private static final String ADDRESS = "HOST:PORT";
    private static final int MOST_BYTES = 64 << 10;

    /** Copies the list. */
    public PortalConfig {
        nodes = List.copyOf(nodes);
    }

    /** The text of a new one. */
    public static String print(Endpoint listen, List<Endpoint> nodes) {
        return "# The data owners' portal. A certificate for browsers goes into the folder https: cert.pem and key.pem.\n"
                + "listen: '"
                + listen
                + "'\nidentity: identity\nnodes:\n"
                + nodes.stream().map(node -> "  - '" + node + "'\n").collect(Collectors.joining());
    }

    /** Reads a file; its paths count from its folder. @throws ConfigException with all that is wrong in it */
    public static PortalConfig load(Path file) throws IOException, ConfigException {
        if (Files.size(file) > MOST_BYTES) {
            throw new ConfigException(
                    file + " is larger than any portal.yml. Name the one in the portal's folder.");
        }
        List<ConfigException.Problem> problems = new ArrayList<>();
        YamlSection root =
                YamlSection.read(
                        file.toString(),
                        Files.readString(file),
                        "listen, identity and nodes",
                        problems);
        Optional<Endpoint> listen = root.value("listen", true, ADDRESS, PortalConfig::address);
        Optional<String> identity = root.text("identity", true, "a folder");
        List<String> nodes = root.list("nodes", true, ADDRESS, text -> address(text).isPresent());
        root.end();
        if (!problems.isEmpty()) {
            throw new ConfigException(file.toString(), problems);
        }
        return new PortalConfig(
                listen.orElseThrow(),
                file.resolveSibling(identity.orElseThrow()),
                file.resolveSibling("https"),
                nodes.stream().map(Endpoint::parse).toList());
    }

    private static Optional<Endpoint> address(String text) {
        try {
            return Optional.of(Endpoint.parse(text)).filter(at -> at.port().isPresent());
        } catch (FormatException e) {
            return Optional.empty();
        }
    }
}
