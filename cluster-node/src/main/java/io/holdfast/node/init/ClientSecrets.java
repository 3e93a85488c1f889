package io.holdfast.node.init;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** The own secrets of a client as its resource keeps them: each sealed for the recovery key. */
public final class ClientSecrets {
    /** Before the epoch of a secret. */
    private static final String FIELD = "clientSecret.";

    private ClientSecrets() {}

    /** The free fields of a client that hold its secrets. */
    public static Map<String, String> fields(Resource client) {
        Map<String, String> secrets = new TreeMap<>(client.optional());
        secrets.keySet().removeIf(field -> !field.startsWith(FIELD));
        return secrets;
    }

    /** The resource with the present secret of these keys. */
    public static Resource recorded(Resource client, ClientKeys keys) {
        return client.withOptional(
                FIELD + keys.epoch(), Base64.getEncoder().encodeToString(keys.recoverySlot()));
    }

    /**
     * A client's keys. What it has backed up before stays readable.
     *
     * @param client as it is recorded, or is going to be
     * @param rotate whether a new secret seals what comes; a client that has none gets one anyway
     * @throws IOException when a recorded secret is not of this domain
     */
    public static ClientKeys open(
            Resource client, UUID domain, DomainSecret opened, boolean rotate, SecureRandom random)
            throws IOException {
        SortedMap<Integer, byte[]> slots = new TreeMap<>();
        client.optional()
                .forEach((field, slot) -> {
                    if (field.startsWith(FIELD)) {
                        slots.put(
                                Integer.valueOf(field.substring(FIELD.length())),
                                Base64.getDecoder().decode(slot));
                    }
                });
        try {
            return rotate || slots.isEmpty()
                    ? ClientKeys.recover(
                            domain,
                            client.id(),
                            opened.secret(),
                            slots,
                            opened.recoveryKey(),
                            random)
                    : ClientKeys.reopen(
                            domain, client.id(), opened.secret(), slots, opened.recoveryKey());
        } catch (WrongKey e) {
            throw new IOException(
                    "The record has a secret of client " + client.id() + " that cannot be opened",
                    e);
        }
    }
}
