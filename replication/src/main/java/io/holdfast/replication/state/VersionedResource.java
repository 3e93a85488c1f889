package io.holdfast.replication.state;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A resource with its version number.
 *
 * @param resource the record
 * @param version 1 for the first write, then one more with each; a forced failover adds a multiple of {@link #FORK_STEP}
 * @param retentionChangedMicros when its retention settings last changed: leader's time, epoch microseconds; 0 if never
 * @param derived the cache of values computed from this version; ignored by {@code equals}
 */
public record VersionedResource(
        Resource resource, long version, long retentionChangedMicros, DerivedValueCache derived) {
    /** More than the writes of one resource that a lineage makes after it was left behind. */
    public static final long FORK_STEP = 1_000_000;

    VersionedResource(Resource resource, long version, long retentionChangedMicros) {
        this(resource, version, retentionChangedMicros, new DerivedValueCache());
    }

    /** Creates a version whose retention settings have never changed. */
    public VersionedResource(Resource resource, long version) {
        this(resource, version, 0);
    }

    private static final DerivedValueCache.Key<ClientResource> CLIENT_KEY = new DerivedValueCache.Key<>();

    /** Parses the resource as a client. Cached per version, because its addresses and rules are slow to validate. */
    public ClientResource asClient() {
        return derived.get(CLIENT_KEY, () -> ClientResource.of(resource));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof VersionedResource that
                && resource.equals(that.resource)
                && version == that.version
                && retentionChangedMicros == that.retentionChangedMicros;
    }

    @Override
    public int hashCode() {
        return Objects.hash(resource, version, retentionChangedMicros);
    }
}
