package io.holdfast.node.access;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.merge.ReturnedChange;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.VaultResource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Derives the changes to the resource DB that an API call would make. Pure. */
final class ResourceEditDeriver {
    private ResourceEditDeriver() {}

    /** Returns the resource changes that a call asks for; empty if it writes no resource of the caller's choice. */
    static Optional<Requests.Changes> of(Apis.Call call, ClusterState state) {
        return switch (call.argument()) {
            case ResourceView view when call.is(NodeApi::putResource) -> Optional.of(put(view));
            case UUID id when call.is(NodeApi::deleteResource) -> Optional.of(delete(id));
            case Requests.Changes changes when call.is(NodeApi::change) -> Optional.of(changes);
            case Requests.Reapply again ->
                Optional.of(ReturnedChange.of(state, again.item())
                        .result()
                        .map(merged -> put(ResourceView.of(merged, StateCommand.ANY_VERSION)))
                        .orElseGet(() -> delete(again.item())));
            case null, default -> Optional.empty();
        };
    }

    private static Requests.Changes put(ResourceView view) {
        return new Requests.Changes(List.of(view), List.of());
    }

    private static Requests.Changes delete(UUID id) {
        return new Requests.Changes(List.of(), List.of(id));
    }

    static Optional<Resource> findResource(ClusterState state, UUID id) {
        return state.resource(id).map(VersionedResource::resource);
    }

    /** Returns the types of all resources that are written or deleted. */
    static Set<Resource.Type> types(Requests.Changes changes, ClusterState state) {
        return Stream.concat(
                        changes.put().stream().map(view -> ResourceView.typeOf(view.type())),
                        changes.delete().stream()
                                .flatMap(id -> findResource(state, id).stream())
                                .map(Resource::type))
                .collect(Collectors.toSet());
    }

    /**
     * Returns one line per changed field, so that nothing is hidden from the approver. Optional fields may hold keys, so their
     * values are omitted.
     */
    static List<String> describe(Requests.Changes changes, ClusterState state) {
        List<String> lines = new ArrayList<>();
        for (ResourceView view : changes.put()) {
            Resource next = view.toResource();
            Optional<Resource> old = findResource(state, next.id());
            String what = old.map(ResourceEditDeriver::name).orElse("new " + name(next)) + ": ";
            Map<String, String> was = old.map(ResourceEditDeriver::fields).orElse(Map.of());
            Map<String, String> now = fields(next);
            changedKeys(was, now)
                    .forEach(key -> lines.add(what
                            + key
                            + (key.startsWith(ScopedViews.SLOT_PREFIX) || key.equals(VaultResource.SEALED_KEY)
                                    ? " changes"
                                    : " from '%s' to '%s'"
                                            .formatted(was.getOrDefault(key, ""), now.getOrDefault(key, "")))));
            changedKeys(old.map(Resource::optional).orElse(Map.of()), next.optional())
                    .forEach(key -> lines.add(what + key + " changes"));
        }
        changes.delete().forEach(id -> findResource(state, id).ifPresent(old -> lines.add(name(old) + " is removed")));
        return lines;
    }

    static String name(Resource resource) {
        return resource.type().word() + " " + resource.name();
    }

    private static Map<String, String> fields(Resource resource) {
        Map<String, String> fields = new HashMap<>(resource.info());
        fields.putAll(Map.of(
                "name",
                resource.name(),
                "category",
                resource.category(),
                "catalog",
                resource.catalog().orElse("")));
        fields.putIfAbsent("region", resource.domain()); // a vault has its bucket's
        return fields;
    }

    private static Stream<String> changedKeys(Map<String, String> one, Map<String, String> other) {
        return Stream.concat(one.keySet().stream(), other.keySet().stream())
                .distinct()
                .sorted()
                .filter(key -> !one.getOrDefault(key, "").equals(other.getOrDefault(key, "")));
    }
}
