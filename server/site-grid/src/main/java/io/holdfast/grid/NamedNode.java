package io.holdfast.grid;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.ignite.cluster.ClusterMetrics;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.lang.IgniteProductVersion;
import org.jspecify.annotations.Nullable;

/** A member as the affinity function needs it: a name, whether it runs or not. */
record NamedNode(String consistentId) implements ClusterNode {
    @Override
    public UUID id() {
        return UUID.nameUUIDFromBytes(consistentId.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // Ignite's signature
    public <T> @Nullable T attribute(String name) {
        return null;
    }

    @Override
    public Map<String, Object> attributes() {
        return Map.of();
    }

    @Override
    public ClusterMetrics metrics() {
        throw new UnsupportedOperationException("A name has no metrics");
    }

    @Override
    public IgniteProductVersion version() {
        throw new UnsupportedOperationException("A name has no version");
    }

    @Override
    public Collection<String> addresses() {
        return List.of();
    }

    @Override
    public Collection<String> hostNames() {
        return List.of();
    }

    @Override
    public long order() {
        return 0;
    }

    @Override
    public boolean isLocal() {
        return false;
    }

    @Override
    public boolean isClient() {
        return false;
    }
}
