package io.holdfast.chunk;

import static io.holdfast.chunk.KeySlot.Content.MASTER_SECRET;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * A cluster's named passphrases. Each one decrypts the same random master secret, which takes the passphrase's place in all other
 * key slots. Changing a passphrase therefore replaces this one document. Immutable. See {@code standard/KEYS.md}.
 *
 * @param revision counts the changes, from 1
 * @param epoch in which this revision was made
 * @param secrets every master secret that the cluster has had, the current one first, each under the current one
 * @param issuerKey the member CA's key under the master secret, in base64
 */
public record Keyring(
        UUID cluster,
        long revision,
        Epoch epoch,
        SortedMap<String, Passphrase> passphrases,
        List<Secret> secrets,
        String issuerKey) {
    /** The name of the passphrase that a cluster was created with. */
    public static final String INITIAL_PASSPHRASE_NAME = "init";

    /** Limited because unlocking may run one key derivation per passphrase. */
    public static final int MAX_PASSPHRASES = 16;

    public static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");

    private static final int VERSION = 1;
    private static final int MAX_CHARS = 1 << 16;
    private static final int SECRET_BYTES = 32;

    /**
     * @param slot the current master secret, sealed with this passphrase, in base64
     * @param by the operator who set it
     */
    public record Passphrase(String slot, Instant since, String by) {}

    /** A master secret: its public id, and its key slot in base64. */
    public record Secret(UUID id, String slot) {}

    public Keyring {
        passphrases = Collections.unmodifiableSortedMap(new TreeMap<>(passphrases));
        secrets = List.copyOf(secrets);
        if (passphrases.isEmpty()
                || passphrases.size() > MAX_PASSPHRASES
                || secrets.isEmpty()
                || !passphrases.keySet().stream().allMatch(NAME_PATTERN.asMatchPredicate())) {
            throw new FormatException(
                    "keyring",
                    passphrases.size() + " passphrases",
                    "a master secret, and 1 to %s passphrases with plain names".formatted(MAX_PASSPHRASES));
        }
    }

    /** The operator, time and epoch of a revision. */
    public record Author(String operator, Instant time, Epoch epoch) {}

    /** Encrypts the member CA's key with a master secret. */
    @FunctionalInterface
    public interface IssuerSealer {
        byte[] seal(char[] secret);
    }

    /** Attempts a decryption with one master secret. */
    @FunctionalInterface
    public interface Opener<T, E extends Exception> {
        T open(char[] secret) throws WrongPassphrase, E;
    }

    /** Creates a cluster's first keyring, protected by its initial passphrase. */
    public static Unlocked create(
            UUID cluster, char[] passphrase, IssuerSealer issuer, Author author, SecureRandom random) {
        return withNewSecret(cluster, 1, INITIAL_PASSPHRASE_NAME, passphrase, List.of(), issuer, author, random);
    }

    private static Unlocked withNewSecret(
            UUID cluster,
            long revision,
            String name,
            char[] passphrase,
            List<Plain> former,
            IssuerSealer issuer,
            Author author,
            SecureRandom random) {
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        List<Plain> all = new ArrayList<>(former);
        all.addFirst(
                new Plain(UUID.randomUUID(), HexFormat.of().formatHex(bytes).getBytes(US_ASCII)));
        char[] current = all.getFirst().chars();
        List<Secret> secrets = new ArrayList<>();
        for (Plain plain : all) {
            byte[] slot =
                    KeySlot.sealWithMasterSecret(current, MASTER_SECRET, KeySlot.subject(plain.id), plain.text, random);
            secrets.add(new Secret(plain.id, base64(slot)));
        }
        Keyring keyring = new Keyring(
                cluster,
                revision,
                author.epoch(),
                new TreeMap<>(Map.of(name, all.getFirst().sealWith(passphrase, author, random))),
                secrets,
                base64(issuer.seal(current)));
        Arrays.fill(current, '\0');
        return new Unlocked(keyring, name, all);
    }

    /**
     * Decrypts the master secrets.
     *
     * @throws WrongPassphrase when it is none of this keyring's
     */
    public Unlocked unlock(char[] passphrase) throws WrongPassphrase {
        UUID id = secrets.getFirst().id();
        for (Map.Entry<String, Passphrase> named : passphrases.entrySet()) {
            Plain current;
            try {
                current = Plain.open(id, named.getValue().slot(), passphrase);
            } catch (WrongPassphrase e) {
                continue;
            }
            List<Plain> all = new ArrayList<>();
            for (Secret secret : secrets) {
                all.add(Plain.open(secret.id(), secret.slot(), current.chars()));
            }
            return new Unlocked(this, named.getKey(), all);
        }
        throw new WrongPassphrase("Wrong passphrase: it is none of those in the keyring");
    }

    /** Whether everything that was encrypted under the other's master secrets opens with this one's. */
    public boolean hasSecretsOf(Keyring other) {
        return cluster.equals(other.cluster)
                && secrets.stream()
                        .map(Secret::id)
                        .toList()
                        .containsAll(other.secrets.stream().map(Secret::id).toList());
    }

    /**
     * Whether this keyring from the cluster state is newer than the copy on disk. Within an epoch only a higher revision is,
     * since log replay repeats old revisions. A later epoch always wins: a differing copy holds changes lost in a failover.
     *
     * @param stateEpoch the epoch of the cluster state
     */
    public boolean supersedes(Keyring copy, Epoch stateEpoch) {
        int later = stateEpoch.compareTo(copy.epoch);
        return !equals(copy) && (later > 0 || (later == 0 && revision > copy.revision));
    }

    /** Identifies this revision, and reveals nothing. */
    public String fingerprint() {
        return HexFormat.of().formatHex(Frame.sha256().digest(bytes()), 0, 8);
    }

    /** Canonical JSON in UTF-8. */
    public byte[] bytes() {
        Json.Builder named = Json.object();
        passphrases.forEach((name, passphrase) -> named.put(
                name,
                Json.object()
                        .put("slot", passphrase.slot())
                        .put("since", passphrase.since().toString())
                        .put("by", passphrase.by())
                        .build()));
        List<Json> sealed = secrets.stream()
                .<Json>map(s ->
                        Json.object().put("id", s.id()).put("slot", s.slot()).build())
                .toList();
        return Json.object()
                .put("holdfastKeyring", VERSION)
                .put("cluster", cluster)
                .put("revision", revision)
                .put("epoch", epoch.toString())
                .put("passphrases", named.build())
                .put("secrets", new Json.Arr(sealed))
                .put("issuerKey", issuerKey)
                .build()
                .print()
                .getBytes(UTF_8);
    }

    /** Reads {@link #bytes}. @throws FormatException when they are damaged, or of a newer version */
    public static Keyring parse(byte[] bytes) {
        JsonView json = Json.parse(new String(bytes, UTF_8), MAX_CHARS).view();
        if (json.intValue("holdfastKeyring") != VERSION) {
            throw json.get("holdfastKeyring").refuse("version " + VERSION);
        }
        SortedMap<String, Passphrase> passphrases = new TreeMap<>();
        json.get("passphrases").entries().forEach((name, one) -> passphrases.put(name, parsePassphrase(one)));
        return new Keyring(
                json.uuid("cluster"),
                json.longValue("revision"),
                Epoch.parse(json.string("epoch")),
                passphrases,
                json.list("secrets").stream()
                        .map(one -> new Secret(one.uuid("id"), base64(one.get("slot"))))
                        .toList(),
                base64(json.get("issuerKey")));
    }

    private static Passphrase parsePassphrase(JsonView json) {
        return new Passphrase(base64(json.get("slot")), instant(json.get("since")), json.string("by"));
    }

    private static Instant instant(JsonView field) {
        try {
            return Instant.parse(field.string());
        } catch (DateTimeParseException e) {
            throw field.refuse("a time");
        }
    }

    private static String base64(JsonView field) {
        try {
            return base64(Base64.getDecoder().decode(field.string()));
        } catch (IllegalArgumentException e) {
            throw field.refuse("base64");
        }
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    /** Omits the key slots. */
    @Override
    public String toString() {
        return "Keyring[" + revision + ", " + passphrases.keySet() + "]";
    }

    /** A decrypted master secret: 64 hex digits. */
    private static final class Plain {
        final UUID id;
        final byte[] text;

        Plain(UUID id, byte[] text) {
            this.id = id;
            this.text = text;
        }

        static Plain open(UUID id, String slot, char[] passphrase) throws WrongPassphrase {
            byte[] sealed = Base64.getDecoder().decode(slot);
            byte[] subject = KeySlot.subject(id);
            return new Plain(id, KeySlot.openWithPassphrase(sealed, passphrase, MASTER_SECRET, subject));
        }

        char[] chars() {
            char[] chars = new char[text.length];
            for (int i = 0; i < chars.length; i++) {
                chars[i] = (char) text[i];
            }
            return chars;
        }

        Passphrase sealWith(char[] passphrase, Author author, SecureRandom random) {
            byte[] slot = KeySlot.sealWithPassphrase(passphrase, MASTER_SECRET, KeySlot.subject(id), text, random);
            return new Passphrase(base64(slot), author.time().truncatedTo(ChronoUnit.SECONDS), author.operator());
        }
    }

    /** A keyring with its master secrets decrypted. Its changes return the next revision. */
    public static final class Unlocked {
        private final Keyring keyring;
        private final String name;
        private final List<Plain> secrets;

        private Unlocked(Keyring keyring, String name, List<Plain> secrets) {
            this.keyring = keyring;
            this.name = name;
            this.secrets = secrets;
        }

        public Keyring keyring() {
            return keyring;
        }

        /** Returns the name of the passphrase that unlocked the keyring. */
        public String name() {
            return name;
        }

        /** The master secret that encrypts new keys. */
        public char[] secret() {
            return secrets.getFirst().chars();
        }

        /** Opens something with whichever master secret fits. */
        public <T, E extends Exception> T open(Opener<T, E> opener) throws WrongPassphrase, E {
            for (Plain plain : secrets) {
                char[] secret = plain.chars();
                try {
                    return opener.open(secret);
                } catch (WrongPassphrase e) {
                    // The key may predate a rotation; try the older secrets.
                } finally {
                    Arrays.fill(secret, '\0');
                }
            }
            throw new WrongPassphrase("No master secret of this keyring opens the key");
        }

        /** Replaces any passphrase of the same name. */
        public Unlocked withPassphrase(String passphraseName, char[] passphrase, Author author, SecureRandom random) {
            SortedMap<String, Passphrase> next = new TreeMap<>(keyring.passphrases);
            next.put(passphraseName, secrets.getFirst().sealWith(passphrase, author, random));
            return nextRevision(next, author);
        }

        public Unlocked withoutPassphrase(String passphraseName, Author author) {
            SortedMap<String, Passphrase> next = new TreeMap<>(keyring.passphrases);
            next.remove(passphraseName);
            return nextRevision(next, author);
        }

        private Unlocked nextRevision(SortedMap<String, Passphrase> passphrases, Author author) {
            return new Unlocked(
                    new Keyring(
                            keyring.cluster,
                            keyring.revision + 1,
                            author.epoch(),
                            passphrases,
                            keyring.secrets,
                            keyring.issuerKey),
                    name,
                    secrets);
        }

        /** Generates a new master secret and makes {@code passphrase} the only one, under the name that unlocked the keyring. */
        public Unlocked rotated(char[] passphrase, IssuerSealer issuer, Author author, SecureRandom random) {
            long revision = keyring.revision + 1;
            return withNewSecret(keyring.cluster, revision, name, passphrase, secrets, issuer, author, random);
        }
    }
}
