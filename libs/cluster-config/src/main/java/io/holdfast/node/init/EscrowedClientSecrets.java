package io.holdfast.node.init;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;

/** A client's own secrets as stored in its resource, each encrypted for the recovery key. */
public final class EscrowedClientSecrets {
    /** Before the epoch of a secret. */
    private static final String FIELD = "clientSecret.";

    /** Before a number. Such a secret was made at a site that was cut off, while the other site used its epoch too. */
    private static final String MERGED = "mergedSecret.";

    private EscrowedClientSecrets() {}

    /** The free fields of a client that hold its secrets. */
    public static Map<String, String> fields(Resource client) {
        Map<String, String> secrets = new TreeMap<>(client.optional());
        secrets.keySet().removeIf(field -> !field.startsWith(FIELD) && !field.startsWith(MERGED));
        return secrets;
    }

    /** Returns {@code ours} with the secrets of another version of the same client, too. */
    public static Resource union(Resource ours, Resource theirs) {
        Map<String, String> known = fields(ours);
        boolean hasDiverged = !fields(theirs).entrySet().containsAll(known.entrySet());
        Resource all = ours;
        for (Map.Entry<String, String> secret : fields(theirs).entrySet()) {
            if (!known.containsValue(secret.getValue())) {
                all =
                        all.withOptional(
                                hasDiverged ? MERGED + fields(all).size() : secret.getKey(),
                                secret.getValue());
            }
        }
        return all;
    }

    /**
     * Gives each merged secret an unused epoch; a backup opens with a secret of any epoch. The highest epoch seals, so without a new
     * secret only the gaps below it are used, which the last enrolment has left.
     */
    private static void addMerged(
            Resource client, SortedMap<Integer, byte[]> slots, boolean rotate) {
        int limit = rotate || slots.isEmpty() ? Integer.MAX_VALUE : slots.lastKey();
        client.optional()
                .forEach((field, slot) -> {
                    if (field.startsWith(MERGED)) {
                        IntStream.range(1, limit)
                                .filter(epoch -> !slots.containsKey(epoch))
                                .findFirst()
                                .ifPresent(epoch ->
                                        slots.put(epoch, Base64.getDecoder().decode(slot)));
                    }
                });
    }

    /** The resource with the present secret of these keys. */
    public static Resource recorded(Resource client, ClientKeys keys) {
        String field = FIELD + keys.epoch();
        return client.optional().containsKey(field)
                ? client
                : client.withOptional(
                        field, Base64.getEncoder().encodeToString(keys.recoverySlot()));
    }

    /** Whether one of a client's secrets was recorded for this recovery key. */
    static boolean isSealedFor(Resource client, RecoveryKey key) {
        for (String slot : fields(client).values()) {
            try {
                var _ =
                        KeySlot.open(
                                Base64.getDecoder().decode(slot),
                                key.privateKey(),
                                KeySlot.Content.CLIENT_SECRET,
                                KeySlot.subject(client.id()));
                return true;
            } catch (WrongKey e) {
                // It was made in another domain.
            }
        }
        return false;
    }

    /**
     * A client's keys. What it has backed up before stays readable.
     *
     * @param client as it is recorded, or is going to be
     * @param former the recovery keys of the domains that it has left
     * @param rotate whether a new secret seals what comes; a client that has none gets one anyway
     * @throws IOException when a recorded secret is of none of these domains
     */
    public static ClientKeys open(
            Resource client,
            UUID domain,
            UnlockedDomainKeys opened,
            List<RecoveryKey> former,
            boolean rotate,
            SecureRandom random)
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
        addMerged(client, slots, rotate);
        slots.replaceAll(
                (_, slot) -> resealed(slot, client.id(), former, opened.recoveryKey(), random));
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
                    "The cluster state has a secret of client "
                            + client.id()
                            + " that cannot be opened",
                    e);
        }
    }

    /** A slot from a former domain, sealed for the present one; any other slot as it is. */
    private static byte[] resealed(
            byte[] slot,
            UUID client,
            List<RecoveryKey> former,
            RecoveryKey present,
            SecureRandom random) {
        byte[] subject = KeySlot.subject(client);
        for (RecoveryKey key : former) {
            try {
                byte[] secret =
                        KeySlot.open(
                                slot, key.privateKey(), KeySlot.Content.CLIENT_SECRET, subject);
                return KeySlot.sealFor(
                        present.publicKey(),
                        KeySlot.Content.CLIENT_SECRET,
                        subject,
                        secret,
                        random);
            } catch (WrongKey e) {
                // It was made in another of the client's domains.
            }
        }
        return slot;
    }
}
