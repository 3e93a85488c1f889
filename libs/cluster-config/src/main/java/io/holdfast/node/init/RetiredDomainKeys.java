package io.holdfast.node.init;

import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A rotation gives a key a new dedup domain under its old name, so that clients and configuration files stay as they are. The former
 * domain lives on in a retired key, which opens older backups.
 */
public final class RetiredDomainKeys {
    /** The optional field with the id of the resource that had this domain. */
    private static final String SUCCESSOR_KEY = "retiredFrom";

    private RetiredDomainKeys() {}

    public static String retiredName(DomainKeyResource key) {
        String suffix = "-retired-" + key.domain().toString().substring(28);
        int maxLength = 200 - suffix.length();
        return key.name().substring(0, Math.min(maxLength, key.name().length())) + suffix;
    }

    /** Marks a copy as retired from the resource with this id. */
    public static Resource markRetired(Resource copy, UUID successor) {
        return copy.withOptional(SUCCESSOR_KEY, successor.toString());
    }

    /** Whether the key is retired, so that it must not be assigned to a client. */
    public static boolean isRetired(Resource key) {
        return key.optional().containsKey(SUCCESSOR_KEY);
    }

    /** The id of the key that a retired one was copied from. */
    public static Optional<UUID> successor(Resource key) {
        return Optional.ofNullable(key.optional().get(SUCCESSOR_KEY)).map(UUID::fromString);
    }

    /** The domains that each key has had before, by the id of its resource. */
    public static Map<UUID, List<UUID>> domainsBySuccessor(Collection<Resource> keys) {
        return keys.stream()
                .filter(RetiredDomainKeys::isRetired)
                .collect(Collectors.groupingBy(
                        key -> successor(key).orElseThrow(),
                        Collectors.mapping(key -> DomainKeyResource.of(key).domain(), Collectors.toList())));
    }
}
