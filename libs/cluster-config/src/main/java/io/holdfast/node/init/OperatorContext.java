package io.holdfast.node.init;

import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.node.api.SitesView;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.LegacyIdentityDetector;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The connection settings of the {@code holdfast} command: the nodes of both sites, and the operator's identity. Written by
 * {@code init} as {@code operator/context.json}; may be copied elsewhere with its identity.
 *
 * @param file where it was read from
 * @param cluster identity of the cluster
 * @param name the cluster's display name
 * @param operator whose certificate it is
 * @param identity folder with the operator's {@code ca.pem}, {@code cert.pem}, {@code key.pem}
 * @param clusterDir the folder that {@code init} made, for commands that enrol; may be gone
 * @param nodes every node, local ones first
 */
public record OperatorContext(
        Path file, UUID cluster, String name, String operator, Path identity, Path clusterDir, List<Node> nodes) {
    private static final String VERSION_KEY = "holdfastContext";

    public OperatorContext {
        nodes = List.copyOf(nodes);
    }

    /** One node, and where its REST API listens. */
    public record Node(String id, Site site, Endpoint rest) {}

    /** Returns the nodes that accept commands: all except the witness and storage-only nodes. */
    public static List<Node> nodesOf(Mbr mbr) {
        return Stream.of(Site.LOCAL, Site.DR)
                .flatMap(site -> mbr.nodes(site).stream().map(n -> new Node(n.id(), site, n.rest())))
                .toList();
    }

    public List<Node> nodes(Site site) {
        return nodes.stream().filter(n -> n.site() == site).toList();
    }

    /** Returns a copy with the cluster's current nodes, excluding the witness. */
    public OperatorContext withNodes(SitesView sites) {
        List<Node> current = sites.nodes().stream()
                .map(n -> new Node(n.id(), Site.ofWord(n.site()), Endpoint.parse(n.rest())))
                .filter(n -> n.site() != Site.WITNESS)
                .toList();
        return new OperatorContext(file, cluster, name, operator, identity, clusterDir, current);
    }

    /** Rewrites the context file atomically. */
    public void save() throws IOException {
        JsonView old = Json.parse(InputFiles.readText(file)).view();
        String text = print(cluster, name, operator, old.string("identity"), old.string("clusterDir"), nodes);
        UserPrincipal owner = Files.getOwner(file);
        DurableFile.write(file, text.getBytes(StandardCharsets.UTF_8));
        Files.setOwner(file, owner); // keep the owner when run under sudo
    }

    static String print(
            UUID cluster, String name, String operator, String identity, String clusterDir, List<Node> nodes) {
        List<Json> list = new ArrayList<>();
        for (Node node : nodes) {
            list.add(Json.object()
                    .put("id", node.id())
                    .put("site", node.site().word())
                    .put("rest", node.rest().toString())
                    .build());
        }
        return Json.object()
                        .put(VERSION_KEY, 1)
                        .put("cluster", cluster)
                        .put("name", name)
                        .put("operator", operator)
                        .put("identity", identity)
                        .put("clusterDir", clusterDir)
                        .put("nodes", Json.array(list))
                        .build()
                        .pretty()
                + "\n";
    }

    /** Reads a context file, resolving its paths against the file's folder. */
    public static OperatorContext read(Path file) throws IOException {
        OperatorContext context = parse(InputFiles.readText(file), file);
        LegacyIdentityDetector.requireNotLegacy(context.identity(), "The operator's context " + file);
        return context;
    }

    static OperatorContext parse(String text, Path file) {
        JsonView root = Json.parse(text).view();
        if (root.intValue(VERSION_KEY) != 1) {
            throw root.get(VERSION_KEY).refuse("version 1");
        }
        List<Node> nodes = new ArrayList<>();
        for (JsonView node : root.list("nodes")) {
            nodes.add(
                    new Node(node.string("id"), Site.ofWord(node.string("site")), Endpoint.parse(node.string("rest"))));
        }
        if (nodes.isEmpty()) {
            throw root.get("nodes").refuse("at least one node");
        }
        Path absolute = file.toAbsolutePath().normalize();
        return new OperatorContext(
                absolute,
                root.uuid("cluster"),
                root.string("name"),
                root.string("operator"),
                absolute.resolveSibling(root.string("identity")).normalize(),
                absolute.resolveSibling(root.string("clusterDir")).normalize(),
                nodes);
    }
}
