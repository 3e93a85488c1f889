package io.holdfast.node.state;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Reads the resources of the cluster state without their versions, and builds those that nodes keep for themselves. Pure. */
public final class StateResources {
    private StateResources() {}

    public static Stream<Resource> all(ClusterState state, Resource.Type type) {
        return state.resources(type).stream().map(VersionedResource::resource);
    }

    /** Returns the resource with this id, if it has this type. */
    public static Optional<Resource> find(ClusterState state, Resource.Type type, UUID id) {
        return state.resource(id).map(VersionedResource::resource).filter(r -> r.type() == type);
    }

    /** Returns a resource without domain, category, catalog or optional fields. */
    public static Resource plain(UUID id, String name, Resource.Type type, Map<String, String> info) {
        return new Resource(id, "", "", name, type, info, Optional.empty(), Map.of());
    }
}
