package io.holdfast.node.cli.monitoring;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.holdfast.common.BuildInfo;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.DiagnosticsApi.Diagnostics;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** The files of a support bundle. Each node is asked directly, so that none depends on a leader or on the link between the sites. */
final class SupportBundle {
    private static final Set<String> CONFIGURATION_TYPES = Arrays.stream(EditableResourceType.values())
            .map(kind -> kind.type().word())
            .collect(Collectors.toUnmodifiableSet());

    private final ClusterClient cluster;
    private final Map<String, String> files = new TreeMap<>();
    private final List<String> nodes = new ArrayList<>();
    private final List<String> missing = new ArrayList<>();

    private SupportBundle(ClusterClient cluster) {
        this.cluster = cluster;
    }

    /** The calls to one node. They run in parallel, since a node that hangs in one may answer the others. */
    private record Calls(
            CompletableFuture<Diagnostics> diagnostics,
            CompletableFuture<StatusView> status,
            CompletableFuture<Object> health,
            CompletableFuture<Object> metrics) {
        Calls(NodeApi api) {
            this(start(api::diagnostics), start(api::status), start(api::health), start(api::metrics));
        }

        private static <T> CompletableFuture<T> start(Supplier<T> call) {
            return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
        }
    }

    /** @throws ApiException if the operator may not read diagnostics */
    static SupportBundle collect(ClusterClient cluster, Instant now) {
        SupportBundle bundle = new SupportBundle(cluster);
        Map<String, Endpoint> known = new TreeMap<>();
        cluster.context().nodes().forEach(node -> known.put(node.id(), node.rest()));
        Map<String, Endpoint> members = bundle.addNodes(known);
        if (members.isEmpty()) {
            bundle.missing.add("No node has listed the others: a witness or storage node was not asked.");
        }
        // A context lists neither the witness nor storage nodes, and may have a moved node's old
        // address.
        members.entrySet()
                .removeIf(member -> bundle.nodes.contains(member.getKey()) || known.containsValue(member.getValue()));
        var _ = bundle.addNodes(members);
        bundle.addConfiguration();
        bundle.addSummary(now);
        return bundle;
    }

    /** Adds the nodes' files, and returns the members that they know. */
    private Map<String, Endpoint> addNodes(Map<String, Endpoint> addresses) {
        Map<String, Calls> calls = new TreeMap<>();
        addresses.forEach((node, address) -> calls.put(node, new Calls(cluster.apiAt(address))));
        Map<String, Endpoint> members = new TreeMap<>();
        calls.forEach((node, call) -> {
            cluster.note("Asking node " + node + "...");
            for (StatusView.Member member : addNode(node, call)) {
                members.put(member.node(), Endpoint.parse(member.address()));
            }
        });
        return members;
    }

    private List<StatusView.Member> addNode(String node, Calls calls) {
        String folder =
                "nodes/" + URLEncoder.encode(node, StandardCharsets.UTF_8).replace("..", "%2E%2E") + "/";
        int filesBefore = files.size();
        List<String> problems = new ArrayList<>();
        await(calls.health(), "health", problems)
                .ifPresent(health -> files.put(folder + "health.json", ApiJson.pretty(health)));
        await(calls.metrics(), "metrics", problems)
                .ifPresent(metrics -> files.put(folder + "metrics.json", ApiJson.pretty(metrics)));
        Optional<StatusView> status = await(calls.status(), "status", problems);
        status.ifPresent(view -> files.put(folder + "status.json", ApiJson.pretty(view)));
        await(calls.diagnostics(), "log, thread dump or settings", problems).ifPresent(diagnostics -> {
            files.put(folder + "system.json", ApiJson.pretty(diagnostics.system()));
            files.put(folder + "settings.json", ApiJson.pretty(diagnostics.settings()));
            files.put(folder + "node.log", diagnostics.log());
            files.put(folder + "threads.txt", diagnostics.threads());
            problems.addAll(diagnostics.problems());
        });
        if (files.size() == filesBefore) {
            missing.add("Node %s did not answer: %s"
                    .formatted(node, calls.health().exceptionNow().getMessage()));
        } else {
            nodes.add(node);
            problems.forEach(problem -> missing.add("Node %s: %s".formatted(node, problem)));
        }
        return status.map(StatusView::members).orElse(List.of());
    }

    private static <T> Optional<T> await(CompletableFuture<T> call, String what, List<String> problems) {
        try {
            return Optional.of(call.join());
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof ApiException failure)) {
                throw e;
            }
            if (failure.isForbidden()) {
                throw failure;
            }
            problems.add("no %s: %s"
                    .formatted(
                            what,
                            failure.kind() == ApiException.Kind.NOT_FOUND
                                    ? "its version is too old"
                                    : failure.getMessage()));
            return Optional.empty();
        }
    }

    /** Takes only the types and declared fields that {@code export} has: sealed secrets, notes and comments are in the free fields. */
    private void addConfiguration() {
        if (nodes.isEmpty()) {
            missing.add("No configuration: no node has answered.");
            return;
        }
        try {
            List<Resource> resources = cluster.read(api -> api.resources(null)).stream()
                    .filter(view -> CONFIGURATION_TYPES.contains(view.type()))
                    .map(ResourceView::toResource)
                    .map(resource -> resource.withOptional(Map.of()))
                    .toList();
            files.put("configuration.yaml", ResourceYamlFile.print(resources, List.of()));
        } catch (ApiException e) {
            missing.add("No configuration: " + e.getMessage());
        }
    }

    private void addSummary(Instant now) {
        record Summary(
                String cluster,
                String time,
                String operator,
                String version,
                BuildInfo build,
                List<String> nodes,
                List<String> missing) {}
        files.put(
                "summary.json",
                ApiJson.pretty(new Summary(
                        cluster.context().name(),
                        now.toString(),
                        cluster.context().operator(),
                        Release.CURRENT.toString(),
                        BuildInfo.current(),
                        nodes,
                        missing)));
    }

    List<String> nodes() {
        return List.copyOf(nodes);
    }

    List<String> missing() {
        return List.copyOf(missing);
    }

    /** Writes a new ZIP file that only its owner can read, or none. */
    void write(Path file) throws IOException {
        var ownerOnly = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        OutputStream out = Channels.newOutputStream(Files.newByteChannel(file, Set.of(CREATE_NEW, WRITE), ownerOnly));
        try (out;
                ZipOutputStream zip = new ZipOutputStream(out)) {
            for (Map.Entry<String, String> entry : files.entrySet()) {
                zip.putNextEntry(new ZipEntry("holdfast-support/" + entry.getKey()));
                zip.write(entry.getValue().getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }
}
