package io.holdfast.harness.cluster;

import io.holdfast.harness.history.History;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Uses the resource DB as a key-value store, and records each call. A key is a group without clients. Thread-safe. */
public final class ResourceClient {
    /** The expected version of an unconditional write. */
    public static final long ANY_VERSION = -1;

    private static final String RESOURCE_TYPE = "group";
    private static final String VALUE_FIELD = "value";
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final Map<String, String> GROUP_SETTINGS =
            Map.of("schedule", "nightly", "policy", "keep-35-days", "device", "backup-media");

    private final ClusterUnderTest cluster;
    private final History history;
    private final NodeMonitor monitor;
    private final String namePrefix;

    ResourceClient(ClusterUnderTest cluster, History history, NodeMonitor monitor, String namePrefix) {
        this.cluster = cluster;
        this.history = history;
        this.monitor = monitor;
        this.namePrefix = namePrefix;
    }

    /** Writes a key if it has the expected version. An empty value deletes it. */
    public Operation write(String client, String node, String key, String value, long expectedVersion)
            throws InterruptedException {
        UUID id = UUID.nameUUIDFromBytes((namePrefix + key).getBytes(StandardCharsets.UTF_8));
        return write(client, node, id, key, value, expectedVersion);
    }

    /** Replaces what a read has found, as the command line does: a resource that did not exist gets a new id. */
    public Operation replace(String client, String node, Operation read, String value) throws InterruptedException {
        long version = read.number("version");
        UUID id = version == 0 ? UUID.randomUUID() : UUID.fromString(read.text("id"));
        return write(client, node, id, read.text("key"), value, version);
    }

    private Operation write(String client, String node, UUID id, String key, String value, long expectedVersion)
            throws InterruptedException {
        return history.invoke(
                        client,
                        OperationType.WRITE,
                        node,
                        Map.of("key", key, "value", value, "expected", expectedVersion))
                .perform(TIMEOUT, () -> {
                    if (value.isEmpty()) {
                        return resultFields(cluster.api(node).deleteResource(id), 0);
                    }
                    Saved<ResourceView> saved = cluster.api(node)
                            .putResource(new ResourceView(
                                    id,
                                    expectedVersion,
                                    "",
                                    "",
                                    namePrefix + key,
                                    RESOURCE_TYPE,
                                    GROUP_SETTINGS,
                                    null,
                                    Map.of(VALUE_FIELD, value)));
                    return resultFields(saved, saved.result().version());
                });
    }

    private static Map<String, Object> resultFields(Saved<?> saved, long version) {
        return Map.of(
                "version",
                version,
                "level",
                saved.level().name(),
                "epoch",
                saved.epoch(),
                "lineage",
                saved.lineage().toString(),
                "index",
                saved.index());
    }

    /** Reads a key. One that does not exist has version 0. */
    public Operation read(String client, String node, String key) throws InterruptedException {
        return history.invoke(client, OperationType.READ, node, Map.of("key", key))
                .perform(TIMEOUT, () -> {
                    Optional<ResourceView> found = Optional.ofNullable(
                            resourcesByKey(cluster.api(node)).get(key));
                    return Map.of(
                            "id",
                            found.map(resource -> resource.id().toString()).orElse(""),
                            "value",
                            valueOf(found.orElse(null)),
                            "version",
                            found.map(ResourceView::version).orElse(0L));
                });
    }

    /** Reads all keys, once no client writes any more. */
    public void finalRead() throws InterruptedException {
        history.invoke("final", OperationType.FINAL_READ, "", Map.of()).perform(SiteOperator.OPERATION_TIMEOUT, () -> {
            Map<String, String> values = new TreeMap<>();
            Map<String, Long> versions = new TreeMap<>();
            Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> resourcesByKey(cluster.api(monitor.activeNode())))
                    .forEach((key, resource) -> {
                        values.put(key, valueOf(resource));
                        versions.put(key, resource.version());
                    });
            return Map.of("values", values, "versions", versions);
        });
    }

    /** Deletes this run's keys without recording it in the history, so that they do not slow down the next run. */
    public void deleteAll() throws OperationFailed, IOException, InterruptedException {
        Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            NodeApi api = cluster.api(monitor.activeNode());
            List<UUID> ids =
                    resourcesByKey(api).values().stream().map(ResourceView::id).toList();
            return ids.isEmpty() ? ids : api.change(new Requests.Changes(List.of(), ids));
        });
    }

    private Map<String, ResourceView> resourcesByKey(NodeApi api) {
        Map<String, ResourceView> byKey = new TreeMap<>();
        api.resources(RESOURCE_TYPE)
                .forEach(resource -> keyOf(resource.name()).ifPresent(key -> byKey.put(key, resource)));
        return byKey;
    }

    /** Returns the key for a resource name; empty if the resource is not from this run. */
    Optional<String> keyOf(String name) {
        return name.startsWith(namePrefix) ? Optional.of(name.substring(namePrefix.length())) : Optional.empty();
    }

    static String valueOf(@Nullable ResourceView resource) {
        return resource == null ? "" : resource.optional().getOrDefault(VALUE_FIELD, "");
    }
}
