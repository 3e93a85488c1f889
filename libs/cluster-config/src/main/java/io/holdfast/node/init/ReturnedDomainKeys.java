package io.holdfast.node.init;

import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** Prepares the domain key of a site that returned after a failover for merging into the active site's keys. */
public final class ReturnedDomainKeys {
    private ReturnedDomainKeys() {}

    /** Returns a key's domain as a new resource without keyring or signature. It keeps its id and name where those are free. */
    public static Resource copyForMerge(Resource key, List<Resource> existing) {
        DomainKeyResource read = DomainKeyResource.of(key);
        String name = existing.stream().anyMatch(other -> other.name().equals(key.name()))
                ? "%.180s-returned-%s"
                        .formatted(key.name(), read.domain().toString().substring(28))
                : key.name();
        UUID id = existing.stream().anyMatch(other -> other.id().equals(key.id())) ? read.domain() : key.id();
        Map<String, byte[]> slots = new TreeMap<>(read.slots());
        slots.keySet().retainAll(Set.of(UnlockedDomainKeys.RECOVERY_SLOT, UnlockedDomainKeys.SECRET_SLOT));
        return DomainKeyResource.of(name, read.domain(), read.keyEpoch(), slots).toResource(id);
    }
}
