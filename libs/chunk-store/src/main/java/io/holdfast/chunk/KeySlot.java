package io.holdfast.chunk;

import io.holdfast.standard.FormatException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.UUID;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.KeyAgreement;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A secret encrypted for one holder: an EC P-256 key (of a certificate, or the recovery key) or a passphrase. The content type and
 * subject are authenticated, so one slot cannot be substituted for another. Decryption needs no server. The creator is not
 * authenticated; callers must establish that separately. Stateless; thread-safe.
 *
 * <p>Layout, version 2; numbers are big-endian:
 *
 * <pre>
 * offset  bytes  what
 * 0       4      magic "HFKS"
 * 4       1      version, 2
 * 5       1      holder: 1 a P-256 key, 2 a passphrase
 * 6       1      content: 1 domain secret, 2 client secret, 3 content key of a piece's root,
 *                4 recovery key (u8 n, n bytes X.509 public key, PKCS #8 private key),
 *                5 the cluster's private key (PKCS #8), 6 master secret,
 *                7 salt of a client's next secret, 70 secret of an alert, 85 of single sign-on
 * 7       1      reserved, 0
 * 8       32     subject: the domain's or client's UUID and 16 zeros; the id of the PIECE frame
 *                a P-256 key:
 * 40      65     ephemeral public key, uncompressed point
 * 105     32     SHA-256 of the holder's point
 *                a passphrase:
 * 40      16     salt
 * 56      4      Argon2id memory, KiB
 * 60      4      Argon2id iterations
 * 64      4      Argon2id lanes
 *                both, at the end:
 *         n+16   AES-256-GCM with nonce 0 of the secret; all that stands before is associated data
 * </pre>
 *
 * <p>The sealing key for a P-256 key is {@code HKDF-SHA256(salt "holdfast key slot 2", x coordinate of the
 * shared point, info = all bytes before the seal, 32)}; for a passphrase {@code Argon2id v19} of the
 * passphrase in UTF-8, not normalised. Either is used once, which makes the constant nonce safe. Argon2id's
 * costs are bounded when read, so that a planted slot cannot exhaust its reader.
 */
public final class KeySlot {
    private static final int MAGIC = 0x48464b53;
    private static final byte VERSION = 2;
    private static final byte HOLDER_KEY = 1;
    private static final byte HOLDER_PASSPHRASE = 2;
    private static final int HEADER_BYTES = 40;
    private static final int POINT_BYTES = 65;
    private static final int DIGEST_BYTES = 32;
    private static final int KEY_HEADER_BYTES = HEADER_BYTES + POINT_BYTES + DIGEST_BYTES;
    private static final int SALT_BYTES = 16;
    private static final int PASSPHRASE_HEADER_BYTES = HEADER_BYTES + SALT_BYTES + 12;
    private static final int TAG_BYTES = 16;

    public static final int MAX_SECRET_BYTES = 1024;

    private static final byte[] NONCE = new byte[12];
    private static final byte[] HKDF_SALT = "holdfast key slot 2".getBytes(StandardCharsets.US_ASCII);

    /** SubjectPublicKeyInfo of a P-256 key, up to the point (RFC 5480). */
    private static final byte[] P256_PREFIX =
            HexFormat.of().parseHex("3059301306072a8648ce3d020106082a8648ce3d030107034200");

    private KeySlot() {}

    /** The type of secret in a slot. */
    public enum Content {
        /** The secret of a dedup domain. */
        DOMAIN_SECRET(1),
        /** A client's own secret. */
        CLIENT_SECRET(2),
        /** The content key of a piece's root: enough to read this piece, and nothing else. */
        ROOT_KEY(3),
        /** The password or URL that an alert is sent with. */
        ALERT_SECRET(70),
        /** The secret that unlocks a single sign-on account, or the client secret for the identity provider. */
        SIGN_ON_SECRET(85),
        /** Both halves of a dedup domain's recovery key. */
        RECOVERY_KEY(4),
        /** The private key that signs the MBR. */
        CLUSTER_KEY(5),
        /** The secret that each passphrase of a {@link Keyring} decrypts. */
        MASTER_SECRET(6),
        /** The salt that derives a client's next secret from its current one. */
        SECRET_SALT(7);

        private final byte code;

        Content(int code) {
            this.code = (byte) code;
        }
    }

    /** The 32 bytes that name a domain or a client in a slot. */
    public static byte[] subject(UUID id) {
        return ByteBuffer.allocate(32)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    /**
     * Seals for the holder of a P-256 key.
     *
     * @param subject 32 bytes, see {@link #subject}, or the id of a PIECE frame
     * @throws FormatException when that is no P-256 key
     */
    public static byte[] sealFor(
            PublicKey holder, Content content, byte[] subject, byte[] secret, SecureRandom random) {
        byte[] point = encodePoint(holder);
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), random);
            KeyPair ephemeral = generator.generateKeyPair();
            byte[] slot = new byte[KEY_HEADER_BYTES + secret.length + TAG_BYTES];
            writeHeader(slot, HOLDER_KEY, content, subject)
                    .put(encodePoint(ephemeral.getPublic()))
                    .put(Frame.sha256().digest(point));
            SecretKey sealingKey = deriveSharedKey(ephemeral.getPrivate(), point, slot);
            return seal(slot, KEY_HEADER_BYTES, secret, sealingKey);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks P-256, HKDF or AES-GCM", e);
        }
    }

    /**
     * Opens with the holder's private key.
     *
     * @param subject the expected subject
     * @return the secret; the caller wipes it
     * @throws WrongKey when the slot is for another key, or was changed
     * @throws FormatException when it is no slot of this kind, content, subject and version
     */
    public static byte[] open(byte[] slot, PrivateKey holder, Content content, byte[] subject) throws WrongKey {
        checkHeader(slot, HOLDER_KEY, KEY_HEADER_BYTES, content, subject);
        byte[] ephemeral = Arrays.copyOfRange(slot, HEADER_BYTES, HEADER_BYTES + POINT_BYTES);
        try {
            return open(slot, KEY_HEADER_BYTES, deriveSharedKey(holder, ephemeral, slot));
        } catch (AEADBadTagException | java.security.InvalidKeyException e) {
            String madeFor = HexFormat.of().formatHex(slot, HEADER_BYTES + POINT_BYTES, KEY_HEADER_BYTES);
            throw new WrongKey("Key slot with %s is not for this key, or was changed; it was made for the key %s"
                    .formatted(describe(content), madeFor));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks P-256, HKDF or AES-GCM", e);
        }
    }

    /**
     * Seals for whoever knows {@code passphrase}, with Argon2id of 64 MiB, 3 iterations and 4 lanes
     * (RFC 9106, second recommendation). Needs Bouncy Castle on the class path. The caller wipes the
     * passphrase.
     */
    public static byte[] sealWithPassphrase(
            char[] passphrase, Content content, byte[] subject, byte[] secret, SecureRandom random) {
        return sealWithPassphrase(passphrase, Argon2id.Cost.DEFAULT, content, subject, secret, random);
    }

    /** Seals with a {@link Keyring}'s master secret in place of a passphrase. */
    public static byte[] sealWithMasterSecret(
            char[] master, Content content, byte[] subject, byte[] secret, SecureRandom random) {
        return sealWithPassphrase(master, Argon2id.Cost.MINIMAL, content, subject, secret, random);
    }

    /** Whether {@link #sealWithMasterSecret} made this slot, judging by its memory cost. */
    public static boolean isUnderMasterSecret(byte[] slot) {
        return slot.length > PASSPHRASE_HEADER_BYTES
                && ByteBuffer.wrap(slot).getInt(HEADER_BYTES + SALT_BYTES) == Argon2id.Cost.MINIMAL.memoryKib();
    }

    private static byte[] sealWithPassphrase(
            char[] passphrase,
            Argon2id.Cost cost,
            Content content,
            byte[] subject,
            byte[] secret,
            SecureRandom random) {
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        byte[] slot = new byte[PASSPHRASE_HEADER_BYTES + secret.length + TAG_BYTES];
        writeHeader(slot, HOLDER_PASSPHRASE, content, subject)
                .put(salt)
                .putInt(cost.memoryKib())
                .putInt(cost.iterations())
                .putInt(cost.lanes());
        try {
            return seal(slot, PASSPHRASE_HEADER_BYTES, secret, passphraseKey(passphrase, salt, cost));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    /**
     * Opens with a passphrase. Needs Bouncy Castle on the class path. The caller wipes the passphrase,
     * and the secret.
     *
     * @throws WrongPassphrase when it does not open, or the slot was changed
     * @throws FormatException when it is no slot of this kind, content, subject and version, or its costs are out of bounds
     */
    public static byte[] openWithPassphrase(byte[] slot, char[] passphrase, Content content, byte[] subject)
            throws WrongPassphrase {
        ByteBuffer in = checkHeader(slot, HOLDER_PASSPHRASE, PASSPHRASE_HEADER_BYTES, content, subject);
        byte[] salt = new byte[SALT_BYTES];
        in.get(salt);
        Argon2id.Cost cost = new Argon2id.Cost(in.getInt(), in.getInt(), in.getInt());
        try {
            return open(slot, PASSPHRASE_HEADER_BYTES, passphraseKey(passphrase, salt, cost));
        } catch (AEADBadTagException e) {
            throw new WrongPassphrase(
                    "Wrong passphrase for the %s, or its key slot was changed".formatted(describe(content)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    private static String describe(Content content) {
        return switch (content) {
            case DOMAIN_SECRET -> "secret of a dedup domain";
            case CLIENT_SECRET -> "secret of a client";
            case SIGN_ON_SECRET -> "secret of single sign-on";
            case ALERT_SECRET -> "secret of an alert";
            case ROOT_KEY -> "key of a data piece";
            case RECOVERY_KEY -> "recovery key";
            case SECRET_SALT -> "salt of a client's next secret";
            case MASTER_SECRET -> "master secret";
            case CLUSTER_KEY -> "cluster's key";
        };
    }

    /** The uncompressed point of a P-256 key. @throws FormatException for another kind of key */
    private static byte[] encodePoint(PublicKey key) {
        byte[] encoded = key.getEncoded();
        int prefix = P256_PREFIX.length;
        if (encoded == null
                || encoded.length != prefix + POINT_BYTES
                || !Arrays.equals(encoded, 0, prefix, P256_PREFIX, 0, prefix)) {
            throw new FormatException("public key", key.getAlgorithm(), "EC P-256");
        }
        return Arrays.copyOfRange(encoded, prefix, encoded.length);
    }

    /** Derives the sealing key by ECDH and HKDF. The slot's header must already be written. */
    private static SecretKey deriveSharedKey(PrivateKey own, byte[] point, byte[] slot)
            throws GeneralSecurityException {
        byte[] encoded = Arrays.copyOf(P256_PREFIX, P256_PREFIX.length + POINT_BYTES);
        System.arraycopy(point, 0, encoded, P256_PREFIX.length, POINT_BYTES);
        PublicKey other;
        try {
            other = KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(encoded));
        } catch (java.security.spec.InvalidKeySpecException e) {
            throw new java.security.InvalidKeyException(e);
        }
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
        agreement.init(own);
        agreement.doPhase(other, true);
        byte[] shared = agreement.generateSecret();
        try {
            return KDF.getInstance("HKDF-SHA256")
                    .deriveKey(
                            "AES",
                            HKDFParameterSpec.ofExtract()
                                    .addSalt(HKDF_SALT)
                                    .addIKM(shared)
                                    .thenExpand(Arrays.copyOf(slot, KEY_HEADER_BYTES), 32));
        } finally {
            Arrays.fill(shared, (byte) 0);
        }
    }

    private static SecretKey passphraseKey(char[] passphrase, byte[] salt, Argon2id.Cost cost) {
        byte[] derived = Argon2id.derive(passphrase, salt, cost, 32);
        try {
            return new SecretKeySpec(derived, "AES");
        } finally {
            Arrays.fill(derived, (byte) 0);
        }
    }

    private static ByteBuffer writeHeader(byte[] slot, byte holder, Content content, byte[] subject) {
        requireSubject(subject);
        return ByteBuffer.wrap(slot)
                .putInt(MAGIC)
                .put(VERSION)
                .put(holder)
                .put(content.code)
                .put((byte) 0)
                .put(subject);
    }

    private static void requireSubject(byte[] subject) {
        if (subject.length != HEADER_BYTES - 8) {
            throw new IllegalArgumentException("A subject has 32 bytes, not " + subject.length);
        }
    }

    private static ByteBuffer checkHeader(byte[] slot, byte holder, int headerBytes, Content content, byte[] subject) {
        requireSubject(subject);
        ByteBuffer in = ByteBuffer.wrap(slot);
        if (slot.length < HEADER_BYTES || in.getInt() != MAGIC) {
            throw new FormatException("key slot", slot.length + " bytes", "magic HFKS");
        }
        byte version = in.get();
        if (version != VERSION) {
            throw new FormatException("key slot", "version " + version, 4, "version 2");
        }
        byte kind = in.get();
        if (kind != holder) {
            throw new FormatException("key slot", "holder " + kind, 5, holder == HOLDER_KEY ? "a key" : "a passphrase");
        }
        byte found = in.get();
        if (found != content.code || in.get() != 0) {
            throw new FormatException("key slot", "content " + found, 6, describe(content));
        }
        if (!Arrays.equals(slot, 8, HEADER_BYTES, subject, 0, subject.length)) {
            throw new FormatException(
                    "key slot",
                    HexFormat.of().formatHex(slot, 8, HEADER_BYTES),
                    8,
                    "the " + describe(content) + " " + HexFormat.of().formatHex(subject));
        }
        int secretBytes = slot.length - headerBytes - TAG_BYTES;
        if (secretBytes < 1 || secretBytes > MAX_SECRET_BYTES) {
            throw new FormatException("key slot", slot.length + " bytes", 8, "a sealed secret");
        }
        return in.position(HEADER_BYTES);
    }

    private static byte[] seal(byte[] slot, int headerBytes, byte[] secret, SecretKey sealingKey)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(Cipher.ENCRYPT_MODE, sealingKey, new GCMParameterSpec(8 * TAG_BYTES, NONCE));
        cipher.updateAAD(slot, 0, headerBytes);
        cipher.doFinal(secret, 0, secret.length, slot, headerBytes);
        return slot;
    }

    private static byte[] open(byte[] slot, int headerBytes, SecretKey sealingKey) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(Cipher.DECRYPT_MODE, sealingKey, new GCMParameterSpec(8 * TAG_BYTES, NONCE));
        cipher.updateAAD(slot, 0, headerBytes);
        return cipher.doFinal(slot, headerBytes, slot.length - headerBytes);
    }
}
