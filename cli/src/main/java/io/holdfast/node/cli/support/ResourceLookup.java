package io.holdfast.node.cli.support;

import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.Resource;

/** Finds a cluster's resources by name or id. */
public final class ResourceLookup {
    private ResourceLookup() {}

    public static ResourceView requireResource(
            ClusterClient cluster, Resource.Type type, String name) {
        return cluster.read(api -> api.resources(type.word())).stream()
                .filter(r -> r.name().equals(name) || r.id().toString().equals(name))
                .findFirst()
                .orElseThrow(() -> notFound(type, name));
    }

    public static CliException notFound(Resource.Type type, String name) {
        return CliException.failed(
                "There is no " + type.word() + " " + name + ".", "See: holdfast client list.");
    }
}
