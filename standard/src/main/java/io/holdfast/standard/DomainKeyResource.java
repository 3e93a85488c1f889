package io.holdfast.standard;

import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code DOMAIN_KEY}: a dedup domain's passphrase-protected keys. Servers store them but never
 * decrypt them.
 *
 * @param name unique among domain keys
 * @param domain identity of the dedup domain
 * @param keyEpoch which key of the domain this is, from 1
 * @param slots encrypted secrets by name: {@code recovery} is the recovery key, encrypted with the passphrase, and
 *     {@code secret} is the clients' shared secret, encrypted for the recovery key ({@code standard/KEYS.md}); the
 *     arrays are not copied and must not be changed
 */
public record DomainKeyResource(String name, UUID domain, int keyEpoch, SortedMap<String, byte[]> slots) {
    private static final String SLOT_KEY_PREFIX = "slot.";
    private static final int MAX_SLOT_BYTES = 1 << 16;

    /** The name of the slot with the member CA's signature, which is required to replace an existing key. */
    public static final String SIGNATURE = "signature";

    public DomainKeyResource {
        ResourceInfo.requireText("domain key name", name);
        if (keyEpoch < 1) {
            throw new FormatException("key epoch", Integer.toString(keyEpoch), "1 or more");
        }
        slots = Collections.unmodifiableSortedMap(new TreeMap<>(slots));
        slots.forEach((slot, bytes) -> {
            ResourceInfo.requireText("key slot name", slot);
            if (bytes.length == 0 || bytes.length > MAX_SLOT_BYTES) {
                throw new FormatException("key slot", slot, "1 to " + MAX_SLOT_BYTES + " sealed bytes");
            }
        });
    }

    public static DomainKeyResource of(String name, UUID domain, int keyEpoch, Map<String, byte[]> slots) {
        return new DomainKeyResource(name, domain, keyEpoch, new TreeMap<>(slots));
    }

    /** Whether a resource is a domain key that carries a {@link #SIGNATURE}, valid or not. */
    public static boolean hasSignature(Resource resource) {
        return resource.type() == Resource.Type.DOMAIN_KEY && resource.info().containsKey(SLOT_KEY_PREFIX + SIGNATURE);
    }

    /** Returns a copy with the slot added or replaced. */
    public DomainKeyResource withSlot(String slot, byte[] sealed) {
        SortedMap<String, byte[]> next = new TreeMap<>(slots);
        next.put(slot, sealed);
        return new DomainKeyResource(name, domain, keyEpoch, next);
    }

    /** Parses the resource. Error messages never include a slot's contents. */
    public static DomainKeyResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.DOMAIN_KEY);
        SortedMap<String, byte[]> slots = new TreeMap<>();
        for (Map.Entry<String, String> entry : resource.info().entrySet()) {
            String key = entry.getKey();
            if (key.startsWith(SLOT_KEY_PREFIX)) {
                try {
                    slots.put(
                            key.substring(SLOT_KEY_PREFIX.length()),
                            Base64.getDecoder().decode(entry.getValue()));
                } catch (IllegalArgumentException e) {
                    throw info.invalidField(key, "(hidden)", 0, "base64");
                }
            }
        }
        return new DomainKeyResource(
                resource.name(),
                info.parse("domain", DomainKeyResource::parseDomainId),
                info.parse("keyEpoch", DomainKeyResource::parseKeyEpoch),
                slots);
    }

    private static UUID parseDomainId(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new FormatException("dedup domain", text, "a UUID");
        }
    }

    private static int parseKeyEpoch(String text) {
        try {
            return Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new FormatException("key epoch", text, "a whole number from 1");
        }
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>();
        info.put("domain", domain.toString());
        info.put("keyEpoch", Integer.toString(keyEpoch));
        slots.forEach((slot, bytes) ->
                info.put(SLOT_KEY_PREFIX + slot, Base64.getEncoder().encodeToString(bytes)));
        return ResourceInfo.newResource(id, Resource.Type.DOMAIN_KEY, name, info);
    }

    /** Lists the slot names only, so that key material is never logged. */
    @Override
    public String toString() {
        return "DomainKeyResource[%s, %s, %s, %s]".formatted(name, domain, keyEpoch, slots.keySet());
    }
}
