package io.holdfast.node.init;

import io.holdfast.chunk.Argon2id;
import io.holdfast.standard.Letters;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A 32-byte key that encrypts and authenticates short texts. What is sealed is base64url of a random nonce (12 bytes) and AES-256-GCM,
 * under the HMAC-SHA-256 of its purpose: it cannot be read, changed, or passed off for another purpose. Immutable.
 */
public final class SealingKey {
    /** Fixed rather than stored per account, so that a planted account cannot make the server allocate more memory. */
    private static final Argon2id.Cost PASSWORD_HASH_COST = new Argon2id.Cost(32 << 10, 3, 1);

    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final int MAX_SEALED_CHARS = 256 << 10;
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final byte[] secret;

    private SealingKey(byte[] secret) {
        this.secret = secret;
    }

    public static SealingKey random(SecureRandom random) {
        byte[] secret = new byte[KEY_BYTES];
        random.nextBytes(secret);
        return new SealingKey(secret);
    }

    /** Derives a key deterministically from an EC private key. */
    public static SealingKey of(PrivateKey key) {
        return new SealingKey(new SealingKey(
                        ((java.security.interfaces.ECPrivateKey) key).getS().toByteArray())
                .derive("holdfast seal 1"));
    }

    /** Derives a key from a password with Argon2id, which takes 32 MiB and a few tenths of a second. */
    public static SealingKey ofPassword(String password, String salt) {
        char[] letters = Letters.normal(password, Normalizer.Form.NFKC).toCharArray();
        return new SealingKey(
                Argon2id.derive(letters, salt.getBytes(StandardCharsets.UTF_8), PASSWORD_HASH_COST, KEY_BYTES));
    }

    public static Optional<SealingKey> parse(String text) {
        return text.matches("[\\w-]{43}")
                ? Optional.of(new SealingKey(Base64.getUrlDecoder().decode(text)))
                : Optional.empty();
    }

    /** Returns the secret as 43 base64url characters. */
    public String print() {
        return BASE64.encodeToString(secret);
    }

    public String seal(String purpose, String text, SecureRandom random) {
        byte[] plain = text.getBytes(StandardCharsets.UTF_8);
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        byte[] all = Arrays.copyOf(nonce, NONCE_BYTES + plain.length + TAG_BYTES);
        try {
            cipher(Cipher.ENCRYPT_MODE, purpose, nonce).doFinal(plain, 0, plain.length, all, NONCE_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
        return BASE64.encodeToString(all);
    }

    /** Decrypts the text; empty unless it was sealed with this key for this purpose. */
    public Optional<String> open(String purpose, String sealed) {
        try {
            byte[] all = Base64.getUrlDecoder().decode(sealed.length() > MAX_SEALED_CHARS ? "" : sealed);
            if (all.length < NONCE_BYTES + TAG_BYTES) {
                return Optional.empty();
            }
            byte[] plain =
                    cipher(Cipher.DECRYPT_MODE, purpose, all).doFinal(all, NONCE_BYTES, all.length - NONCE_BYTES);
            return Optional.of(new String(plain, StandardCharsets.UTF_8));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns a 22-character keyed hash of the text, which cannot be guessed without this key. */
    public String keyedHash(String text) {
        return BASE64.encodeToString(Arrays.copyOf(derive("mark " + text), KEY_BYTES / 2));
    }

    private Cipher cipher(int mode, String purpose, byte[] nonce) throws GeneralSecurityException {
        SecretKeySpec key = new SecretKeySpec(derive("seal " + purpose), "AES");
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(Byte.SIZE * TAG_BYTES, nonce, 0, NONCE_BYTES));
        return cipher;
    }

    private byte[] derive(String purpose) {
        return com.google.common.hash.Hashing.hmacSha256(secret)
                .hashString(purpose, StandardCharsets.UTF_8)
                .asBytes();
    }

    /** Omits the secret, so that it is never logged. */
    @Override
    public String toString() {
        return "SealingKey";
    }
}
