package io.holdfast.node.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Replaces whole sections in the text of a {@code node.yml}, preserving everything else. Pure. */
public final class NodeYamlEditor {
    private static final List<String> PORTABLE_SECTIONS = List.of("raft", "replication", "collection", "certificates");

    private NodeYamlEditor() {}

    /** Returns the sections that contain no paths or addresses, and so are valid on any machine. */
    public static String portableSettings(String yaml) {
        return PORTABLE_SECTIONS.stream()
                .flatMap(name -> sectionPattern(name).matcher(yaml + "\n").results())
                .map(found -> found.group().stripTrailing() + "\n")
                .collect(Collectors.joining());
    }

    public static String withCatalog(String yaml, NodeConfig.Catalog catalog) {
        String database = catalog.mariaDb()
                .map(db -> "mariadb\n  url: %s\n  user: %s\n  passwordFile: %s"
                        .formatted(
                                quote(db.url()),
                                quote(db.user()),
                                quote(db.passwordFile().toString())))
                .orElse("sqlite");
        return sectionPattern("catalog")
                .matcher(yaml.stripTrailing() + "\n")
                .replaceFirst(Matcher.quoteReplacement(
                        "catalog:\n  name: %s\n  database: %s\n".formatted(quote(catalog.name()), database)));
    }

    /** Adds the catalog-server role and an embedded catalog to a node that has neither. */
    public static String withCatalogServerRole(String yaml, Set<String> roles, String catalog, int port) {
        String all = NodeConfig.ROLES.stream()
                .filter(role -> roles.contains(role) || role.equals(NodeConfig.CATALOG_SERVER_ROLE))
                .collect(Collectors.joining(", ", "roles: [", "]\n"));
        String listening = sectionPattern("roles")
                .matcher(yaml.stripTrailing() + "\n")
                .replaceFirst(all)
                .replaceFirst("(?m)^( +)host:.*\\R", "$0$1catalog: " + port + "\n");
        return withCatalog(listening + "catalog:\n", new NodeConfig.Catalog(catalog, Optional.empty()));
    }

    /** Replaces {@code listen.host}. Has no effect unless that key is on a line of its own. */
    public static String withHost(String yaml, String host) {
        String line = "$1 " + Matcher.quoteReplacement(quote(host));
        return sectionPattern("listen")
                .matcher(yaml.endsWith("\n") ? yaml : yaml + "\n")
                .replaceFirst(
                        found -> Matcher.quoteReplacement(found.group().replaceFirst("(?m)^( +host:) +\\S+", line)));
    }

    public static String withDevices(String yaml, List<String> devices) {
        return sectionPattern("devices")
                .matcher(yaml)
                .replaceFirst(Matcher.quoteReplacement(devices.stream()
                        .map(NodeYamlEditor::quote)
                        .collect(Collectors.joining(", ", "devices: [", "]\n"))));
    }

    /** Replaces {@code listen.catalog}, if it is set. */
    public static String withCatalogPort(String yaml, int port) {
        return yaml.replaceFirst("(?m)^( +catalog:) [0-9]+", "$1 " + port);
    }

    /** Matches a top-level key and its indented lines, including comments and blank lines between them. */
    private static Pattern sectionPattern(String name) {
        return Pattern.compile("(?md)^" + name + ":.*\n(?:(?:#.*\n|\r?\n)*+ .*\n)*+");
    }

    private static String quote(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
