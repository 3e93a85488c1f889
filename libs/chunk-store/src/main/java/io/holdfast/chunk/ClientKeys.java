package io.holdfast.chunk;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.holdfast.common.Checksums;
import io.holdfast.standard.FormatException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secrets that a client seals its backups with. Its agent and its stand-in at DR keep them; no
 * server and no other client has them all.
 *
 * <ul>
 *   <li>The <b>domain's</b> secret is shared by all clients of a dedup domain. It seals chunks of
 *       files, so that equal bytes become equal frames, whoever backs them up.
 *   <li>The client's <b>own</b> secret seals manifests and the keys of its pieces: only with it can
 *       somebody read what the client has backed up. A rotation makes a new one; older ones are kept
 *       for older pieces.
 * </ul>
 *
 * <p>{@link #encoded()}, version 2; numbers are big-endian:
 *
 * <pre>
 * offset  bytes  what
 * 0       4      magic "HFCK"
 * 4       4      version, 2
 * 8       16     dedup domain, UUID
 * 24      16     client, UUID
 * 40      32     the domain's secret
 * 72      4      n, number of own secrets, 1 to 1000
 * 76      36 n   per own secret, the present one last: its epoch u32, rising; 32 bytes
 *         2      r, bytes of the recovery slot
 *         r      KeySlot with the present own secret, for the cluster's recovery key
 *         4      CRC-32C of all before
 * </pre>
 *
 * <p>Immutable.
 */
public final class ClientKeys {
    public static final int SECRET_BYTES = 32;

    private static final int MAGIC = 0x4846434b;
    private static final int VERSION = 2;
    private static final int MAX_CLIENT_SECRETS = 1000;
    private static final int FIXED_BYTES = 76;

    private final UUID domain;
    private final UUID client;
    private final byte[] domainSecret;
    private final SortedMap<Integer, byte[]> clientSecrets;
    private final byte[] recoverySlot;

    private ClientKeys(
            UUID domain,
            UUID client,
            byte[] domainSecret,
            SortedMap<Integer, byte[]> clientSecrets,
            byte[] recoverySlot) {
        this.domain = domain;
        this.client = client;
        this.domainSecret = domainSecret;
        this.clientSecrets = clientSecrets;
        this.recoverySlot = recoverySlot;
    }

    /**
     * Creates the keys of a new client, with a random client secret sealed for the recovery key.
     *
     * @param domainSecret 32 bytes, copied; see {@link #domainSecret}
     * @param recoveryKey public half of the cluster's recovery key, P-256
     */
    public static ClientKeys create(
            UUID domain, UUID client, byte[] domainSecret, PublicKey recoveryKey, SecureRandom random) {
        return create(domain, client, domainSecret, recoveryKey, 1, random);
    }

    /** Creates keys whose only client secret has this epoch. They open no backup of an earlier epoch. */
    public static ClientKeys create(
            UUID domain, UUID client, byte[] domainSecret, PublicKey recoveryKey, int epoch, SecureRandom random) {
        requireSecretLength(domainSecret.length);
        byte[] secret = newSecret(random);
        TreeMap<Integer, byte[]> clientSecrets = new TreeMap<>();
        clientSecrets.put(epoch, secret);
        byte[] slot = recoverySlot(client, secret, recoveryKey, random);
        return new ClientKeys(domain, client, domainSecret.clone(), clientSecrets, slot);
    }

    /** Returns the client secrets plus one derived per salt. Deriving a secret requires both its salt and the previous secret. */
    private SortedMap<Integer, byte[]> withDerivedSecrets(List<byte[]> salts) {
        TreeMap<Integer, byte[]> next = new TreeMap<>(clientSecrets);
        for (byte[] salt : salts) {
            Mac mac = mac(next.lastEntry().getValue());
            mac.update("holdfast-next-client-secret-1".getBytes(US_ASCII));
            next.put(next.lastKey() + 1, mac.doFinal(salt));
        }
        return next;
    }

    /** Returns a copy for another dedup domain, with one new client secret per salt. */
    public ClientKeys movedTo(
            UUID newDomain, byte[] domainSecret, PublicKey recoveryKey, List<byte[]> salts, SecureRandom random) {
        requireSecretLength(domainSecret.length);
        SortedMap<Integer, byte[]> next = withDerivedSecrets(salts);
        byte[] slot = recoverySlot(client, next.lastEntry().getValue(), recoveryKey, random);
        return new ClientKeys(newDomain, client, domainSecret.clone(), next, slot);
    }

    /**
     * Replaces lost or compromised keys: generates a new client secret and recovers the older ones from their slots in the
     * cluster state.
     *
     * @param older the {@link #recoverySlot} of each older secret, by epoch
     * @throws WrongKey when a slot is not for this recovery key
     */
    public static ClientKeys recover(
            UUID domain,
            UUID client,
            byte[] domainSecret,
            SortedMap<Integer, byte[]> older,
            RecoveryKey recoveryKey,
            SecureRandom random)
            throws WrongKey {
        requireSecretLength(domainSecret.length);
        SortedMap<Integer, byte[]> clientSecrets = openSlots(client, older, recoveryKey);
        int next = clientSecrets.isEmpty() ? 1 : clientSecrets.lastKey() + 1;
        byte[] secret = newSecret(random);
        clientSecrets.put(next, secret);
        byte[] slot = recoverySlot(client, secret, recoveryKey.publicKey(), random);
        return new ClientKeys(domain, client, domainSecret.clone(), clientSecrets, slot);
    }

    /**
     * Rebuilds a client's current keys from the slots in the cluster state, for an additional agent.
     *
     * @param slots as for {@link #recover}; at least one
     * @throws WrongKey when a slot is not for this recovery key
     */
    public static ClientKeys reopen(
            UUID domain, UUID client, byte[] domainSecret, SortedMap<Integer, byte[]> slots, RecoveryKey recoveryKey)
            throws WrongKey {
        requireSecretLength(domainSecret.length);
        return new ClientKeys(
                domain,
                client,
                domainSecret.clone(),
                openSlots(client, slots, recoveryKey),
                slots.lastEntry().getValue().clone());
    }

    private static SortedMap<Integer, byte[]> openSlots(
            UUID client, SortedMap<Integer, byte[]> slots, RecoveryKey recoveryKey) throws WrongKey {
        TreeMap<Integer, byte[]> clientSecrets = new TreeMap<>();
        for (var slot : slots.entrySet()) {
            clientSecrets.put(
                    slot.getKey(),
                    KeySlot.open(
                            slot.getValue(),
                            recoveryKey.privateKey(),
                            KeySlot.Content.CLIENT_SECRET,
                            KeySlot.subject(client)));
        }
        return clientSecrets;
    }

    public static byte[] newSecret(SecureRandom random) {
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return secret;
    }

    private static byte[] recoverySlot(UUID client, byte[] secret, PublicKey recoveryKey, SecureRandom random) {
        return KeySlot.sealFor(recoveryKey, KeySlot.Content.CLIENT_SECRET, KeySlot.subject(client), secret, random);
    }

    /**
     * Reads {@link #encoded()}.
     *
     * @throws FormatException when it is damaged or of an unknown version; the message contains no secret
     */
    public static ClientKeys parse(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < FIXED_BYTES + 6 || in.getInt() != MAGIC) {
            throw formatError(bytes, "magic HFCK");
        }
        int version = in.getInt();
        if (version != VERSION) {
            throw new FormatException("client keys", "version " + version, 4, "version 2");
        }
        if (in.getInt(bytes.length - 4) != Checksums.crc32c(bytes, 0, bytes.length - 4)) {
            throw formatError(bytes, "a matching checksum");
        }
        UUID domain = new UUID(in.getLong(), in.getLong());
        UUID client = new UUID(in.getLong(), in.getLong());
        byte[] domainSecret = readSecret(in);
        int count = in.getInt();
        if (count < 1 || count > MAX_CLIENT_SECRETS || bytes.length < FIXED_BYTES + (4 + SECRET_BYTES) * count + 6) {
            throw formatError(bytes, "1 to " + MAX_CLIENT_SECRETS + " secrets");
        }
        TreeMap<Integer, byte[]> clientSecrets = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            int epoch = in.getInt();
            if (epoch < 1 || !clientSecrets.isEmpty() && epoch <= clientSecrets.lastKey()) {
                throw formatError(bytes, "rising epochs");
            }
            clientSecrets.put(epoch, readSecret(in));
        }
        byte[] recoverySlot = new byte[in.getShort() & 0xffff];
        if (in.remaining() != recoverySlot.length + 4) {
            throw formatError(bytes, "a recovery slot of " + recoverySlot.length + " bytes");
        }
        in.get(recoverySlot);
        return new ClientKeys(domain, client, domainSecret, clientSecrets, recoverySlot);
    }

    private static byte[] readSecret(ByteBuffer in) {
        byte[] secret = new byte[SECRET_BYTES];
        in.get(secret);
        return secret;
    }

    private static FormatException formatError(byte[] bytes, String expected) {
        return new FormatException("client keys", bytes.length + " bytes", expected);
    }

    /** Serializes the keys, for a file that only the agent may read. The caller wipes the result. */
    public byte[] encoded() {
        int secretsBytes = (4 + SECRET_BYTES) * clientSecrets.size();
        byte[] bytes = new byte[FIXED_BYTES + secretsBytes + 2 + recoverySlot.length + 4];
        ByteBuffer out = ByteBuffer.wrap(bytes);
        out.putInt(MAGIC).putInt(VERSION);
        out.putLong(domain.getMostSignificantBits()).putLong(domain.getLeastSignificantBits());
        out.putLong(client.getMostSignificantBits()).putLong(client.getLeastSignificantBits());
        out.put(domainSecret).putInt(clientSecrets.size());
        clientSecrets.forEach((epoch, secret) -> out.putInt(epoch).put(secret));
        out.putShort((short) recoverySlot.length).put(recoverySlot);
        out.putInt(Checksums.crc32c(bytes, 0, out.position()));
        return bytes;
    }

    public UUID domain() {
        return domain;
    }

    public UUID client() {
        return client;
    }

    /** Returns the number of the current client secret, starting at 1. */
    public int epoch() {
        return clientSecrets.lastKey();
    }

    /** A copy of the domain's secret: what a new client of the domain needs. The caller wipes it. */
    public byte[] domainSecret() {
        return domainSecret.clone();
    }

    /** Returns a copy of the current client secret, sealed for the recovery key. It is stored in every PIECE frame. */
    public byte[] recoverySlot() {
        return recoverySlot.clone();
    }

    /**
     * Returns a copy of the secret.
     *
     * @throws FormatException if the epoch is unknown
     */
    byte[] clientSecret(int epoch) {
        byte[] secret = clientSecrets.get(epoch);
        if (secret == null) {
            throw new FormatException("key epoch", Integer.toString(epoch), "one of " + clientSecrets.keySet());
        }
        return secret.clone();
    }

    List<Integer> epochs() {
        return List.copyOf(clientSecrets.keySet());
    }

    /** Returns the MAC that derives the keys of file chunks. */
    Mac dataMac() {
        return mac(domainSecret);
    }

    /** Returns the MAC that derives the keys of manifest nodes. */
    Mac nodeMac() {
        return mac(clientSecret(epoch()));
    }

    /** Derives a 32-byte key from the current client secret. */
    byte[] deriveKey(String purpose) {
        return nodeMac().doFinal(purpose.getBytes(US_ASCII));
    }

    static Mac mac(byte[] secret) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, "HmacSHA256"));
            return mac;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks HmacSHA256", e);
        }
    }

    private static void requireSecretLength(int length) {
        if (length != SECRET_BYTES) {
            throw new FormatException("secret", length + " bytes", SECRET_BYTES + " bytes");
        }
    }

    /** Client, domain and epoch, never a secret. */
    @Override
    public String toString() {
        return "ClientKeys[client " + client + ", domain " + domain + ", epoch " + epoch() + "]";
    }
}
