package io.holdfast.node.cli.support;

import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.Resource;
import java.util.Optional;

/** Finds a cluster's resources by name or id. */
public final class ResourceLookup {
    private ResourceLookup() {}

    public static boolean isNamed(ResourceView resource, String nameOrId) {
        return resource.name().equals(nameOrId) || resource.id().toString().equals(nameOrId);
    }

    public static Optional<ResourceView> findClient(ClusterClient cluster, String nameOrId) {
        return cluster.resources(Resource.Type.CLIENT).stream()
                .filter(client -> isNamed(client, nameOrId))
                .findFirst();
    }

    public static ResourceView requireClient(ClusterClient cluster, String nameOrId) {
        return findClient(cluster, nameOrId).orElseThrow(() -> CliException.notListed("client", nameOrId));
    }
}
