package io.holdfast.node.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Replaces whole sections in the text of a {@code node.yml}, preserving everything else. Pure. */
public final class NodeYamlEditor {
    private static final List<String> SETTINGS =
            List.of("raft", "replication", "collection", "certificates");

    private NodeYamlEditor() {}

    /** The sections that name no file and no address, and so hold on any machine; empty text when it has none. */
    public static String settings(String yaml) {
        return SETTINGS.stream()
                .flatMap(name -> section(name).matcher(yaml + "\n").results())
                .map(found -> found.group().stripTrailing() + "\n")
                .collect(Collectors.joining());
    }

    /** The same text with another catalog. */
    public static String withCatalog(String yaml, NodeConfig.Catalog catalog) {
        String database =
                catalog.mariaDb()
                        .map(db ->
                                "mariadb\n  url: "
                                        + quoted(db.url())
                                        + "\n  user: "
                                        + quoted(db.user())
                                        + "\n  passwordFile: "
                                        + quoted(db.passwordFile().toString()))
                        .orElse("sqlite");
        return section("catalog")
                .matcher(yaml.stripTrailing() + "\n")
                .replaceFirst(
                        Matcher.quoteReplacement(
                                "catalog:\n  name: "
                                        + quoted(catalog.name())
                                        + "\n  database: "
                                        + database
                                        + "\n"));
    }

    /** The text of a node that has these roles and no catalog, with the role and an embedded catalog at a port. */
    public static String serving(String yaml, Set<String> roles, String catalog, int port) {
        String all =
                NodeConfig.ROLES.stream()
                        .filter(role ->
                                roles.contains(role) || role.equals(NodeConfig.CATALOG_SERVER))
                        .collect(Collectors.joining(", ", "roles: [", "]\n"));
        String listening =
                section("roles")
                        .matcher(yaml.stripTrailing() + "\n")
                        .replaceFirst(all)
                        .replaceFirst("(?m)^( +)host:.*\\R", "$0$1catalog: " + port + "\n");
        return withCatalog(
                listening + "catalog:\n", new NodeConfig.Catalog(catalog, Optional.empty()));
    }

    /** The same text with another host at which the node listens; unchanged unless that is on a line of its own. */
    public static String withHost(String yaml, String host) {
        return section("listen")
                .matcher(yaml.endsWith("\n") ? yaml : yaml + "\n")
                .replaceFirst(found ->
                        Matcher.quoteReplacement(
                                found.group()
                                        .replaceFirst(
                                                "(?m)^( +host:) +\\S+",
                                                "$1 " + Matcher.quoteReplacement(quoted(host)))));
    }

    /** The same text with other devices. */
    public static String withDevices(String yaml, List<String> devices) {
        return section("devices")
                .matcher(yaml)
                .replaceFirst(
                        Matcher.quoteReplacement(
                                devices.stream()
                                        .map(NodeYamlEditor::quoted)
                                        .collect(Collectors.joining(", ", "devices: [", "]\n"))));
    }

    /** The same text with another port at which its catalog listens, where it names one. */
    public static String withCatalogPort(String yaml, int port) {
        return yaml.replaceFirst("(?m)^( +catalog:) [0-9]+", "$1 " + port);
    }

    /** A key at the margin, and the indented lines below it, with comments and empty lines between them. */
    private static Pattern section(String name) {
        return Pattern.compile("(?md)^" + name + ":.*\n(?:(?:#.*\n|\r?\n)*+ .*\n)*+");
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
