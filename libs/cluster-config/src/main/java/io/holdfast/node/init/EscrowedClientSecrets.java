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
    /** Followed by the secret's key epoch. */
    private static final String SECRET_PREFIX = "clientSecret.";

    /** Followed by a number. Marks a secret from a disconnected site, whose epoch the other site also used. */
    private static final String MERGED_SECRET_PREFIX = "mergedSecret.";

    private EscrowedClientSecrets() {}

    public static Map<String, String> secretFields(Resource client) {
        Map<String, String> secrets = new TreeMap<>(client.optional());
        secrets.keySet().removeIf(field -> !field.startsWith(SECRET_PREFIX) && !field.startsWith(MERGED_SECRET_PREFIX));
        return secrets;
    }

    /** Returns an epoch above all recorded ones, with a gap below it for each merged secret. */
    static int nextEpoch(Resource client) {
        int highest = 0;
        int merged = 0;
        for (String field : secretFields(client).keySet()) {
            if (field.startsWith(SECRET_PREFIX)) {
                highest = Math.max(highest, Integer.parseInt(field.substring(SECRET_PREFIX.length())));
            } else {
                merged++;
            }
        }
        return highest + merged + 1;
    }

    /** Returns {@code ours} with the secrets of another version of the same client, too. */
    public static Resource union(Resource ours, Resource theirs) {
        Map<String, String> known = secretFields(ours);
        boolean hasDiverged = !secretFields(theirs).entrySet().containsAll(known.entrySet());
        Resource all = ours;
        for (Map.Entry<String, String> secret : secretFields(theirs).entrySet()) {
            if (!known.containsValue(secret.getValue())) {
                all = all.withOptional(
                        hasDiverged ? MERGED_SECRET_PREFIX + secretFields(all).size() : secret.getKey(),
                        secret.getValue());
            }
        }
        return all;
    }

    /**
     * Gives each merged secret an unused epoch; any epoch can decrypt. The highest epoch encrypts, so unless rotating, only the
     * gaps below it are used, which the last enrolment left.
     */
    private static void addMergedSecrets(Resource client, SortedMap<Integer, byte[]> slots, boolean rotate) {
        int limit = rotate || slots.isEmpty() ? Integer.MAX_VALUE : slots.lastKey();
        client.optional().forEach((field, slot) -> {
            if (field.startsWith(MERGED_SECRET_PREFIX)) {
                IntStream.range(1, limit)
                        .filter(epoch -> !slots.containsKey(epoch))
                        .findFirst()
                        .ifPresent(epoch -> slots.put(epoch, Base64.getDecoder().decode(slot)));
            }
        });
    }

    /** Returns the client with the keys' current secret added, unless its epoch is already recorded. */
    public static Resource withCurrentSecret(Resource client, ClientKeys keys) {
        String field = SECRET_PREFIX + keys.epoch();
        return client.optional().containsKey(field)
                ? client
                : client.withOptional(field, Base64.getEncoder().encodeToString(keys.recoverySlot()));
    }

    /** Whether one of a client's secrets was recorded for this recovery key. */
    static boolean isSealedFor(Resource client, RecoveryKey key) {
        for (String slot : secretFields(client).values()) {
            try {
                var _ = KeySlot.open(
                        Base64.getDecoder().decode(slot),
                        key.privateKey(),
                        KeySlot.Content.CLIENT_SECRET,
                        KeySlot.subject(client.id()));
                return true;
            } catch (WrongKey e) {
                // This secret belongs to another domain.
            }
        }
        return false;
    }

    /**
     * Recovers a client's keys, so that its earlier backups stay readable.
     *
     * @param former the recovery keys of the domains that the client has left
     * @param rotate whether to generate a new secret for future backups; implied if the client has none
     * @throws IOException if a recorded secret belongs to none of these domains
     */
    public static ClientKeys recoverKeys(
            Resource client,
            UUID domain,
            UnlockedDomainKeys domainKeys,
            List<RecoveryKey> former,
            boolean rotate,
            SecureRandom random)
            throws IOException {
        SortedMap<Integer, byte[]> slots = new TreeMap<>();
        client.optional().forEach((field, slot) -> {
            if (field.startsWith(SECRET_PREFIX)) {
                slots.put(
                        Integer.valueOf(field.substring(SECRET_PREFIX.length())),
                        Base64.getDecoder().decode(slot));
            }
        });
        addMergedSecrets(client, slots, rotate);
        slots.replaceAll((_, slot) -> resealed(slot, client.id(), former, domainKeys.recoveryKey(), random));
        try {
            return rotate || slots.isEmpty()
                    ? ClientKeys.recover(
                            domain, client.id(), domainKeys.secret(), slots, domainKeys.recoveryKey(), random)
                    : ClientKeys.reopen(domain, client.id(), domainKeys.secret(), slots, domainKeys.recoveryKey());
        } catch (WrongKey e) {
            throw new IOException(
                    "The cluster state has a secret of client %s that cannot be opened".formatted(client.id()), e);
        }
    }

    /** Re-encrypts a slot from a former domain for the current one. Other slots are returned unchanged. */
    private static byte[] resealed(
            byte[] slot, UUID client, List<RecoveryKey> former, RecoveryKey present, SecureRandom random) {
        byte[] subject = KeySlot.subject(client);
        for (RecoveryKey key : former) {
            try {
                byte[] secret = KeySlot.open(slot, key.privateKey(), KeySlot.Content.CLIENT_SECRET, subject);
                return KeySlot.sealFor(present.publicKey(), KeySlot.Content.CLIENT_SECRET, subject, secret, random);
            } catch (WrongKey e) {
                // Try the next former domain.
            }
        }
        return slot;
    }
}
