package io.holdfast.chunk;

import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Computes keyed hashes of plaintext chunks, by which an agent recognizes data it has already encrypted. They never leave the
 * agent.
 *
 * <pre>
 * fewer than 2,048 bytes   HMAC-SHA-256(k1, 0 || plain)
 * others                   HMAC-SHA-256(k1, 1 || tag of AES-256-GCM(k2, nonce 0, plain))      both cut to 16 bytes
 * </pre>
 *
 * <p>Every byte of a backup passes here, and GCM's hash is about ten times as fast as SHA-256. It is a universal hash: an attacker
 * without {@code k2} makes two chunks of 4 MiB collide with a chance of 2^-110 (NIST SP 800-38D, appendix B). That holds while tags
 * stay secret, so the HMAC hides them; the ciphertext is thrown away. This is why one nonce can serve all chunks. Not thread-safe.
 */
final class PlaintextFingerprinter {
    private static final int MIN_GCM_BYTES = 2048;
    private static final GCMParameterSpec NONCE = nonce(0);
    private static final GCMParameterSpec OTHER_NONCE = nonce(1);

    private final Mac mac;
    private final SecretKeySpec key;
    private final Cipher cipher = ChunkSealer.newCipher();
    private final byte[] scratch = new byte[ChunkSealer.CIPHER_STEP_BYTES + 2 * Frame.TAG_BYTES];

    PlaintextFingerprinter(ClientKeys keys) {
        this.mac = ClientKeys.mac(keys.deriveKey("holdfast fingerprint 3"));
        this.key = new SecretKeySpec(keys.deriveKey("holdfast fingerprint tag 3"), "AES");
    }

    private static GCMParameterSpec nonce(int first) {
        return new GCMParameterSpec(ChunkSealer.TAG_BITS, Arrays.copyOf(new byte[] {(byte) first}, Frame.NONCE_BYTES));
    }

    byte[] fingerprint(byte[] plain, int offset, int length) {
        if (length < MIN_GCM_BYTES) {
            mac.update((byte) 0);
            mac.update(plain, offset, length);
        } else {
            mac.update((byte) 1);
            int end = encrypt(plain, offset, length);
            mac.update(scratch, end - Frame.TAG_BYTES, Frame.TAG_BYTES);
        }
        return Arrays.copyOf(mac.doFinal(), ChunkSealer.FINGERPRINT_BYTES);
    }

    /** Returns the offset in {@link #scratch} at which the tag ends. */
    private int encrypt(byte[] plain, int offset, int length) {
        try {
            // Java's cipher rejects the same key and nonce twice in a row.
            cipher.init(Cipher.ENCRYPT_MODE, key, OTHER_NONCE);
            cipher.init(Cipher.ENCRYPT_MODE, key, NONCE);
            for (int from = 0; from < length; from += ChunkSealer.CIPHER_STEP_BYTES) {
                int bytes = Math.min(ChunkSealer.CIPHER_STEP_BYTES, length - from);
                cipher.update(plain, offset + from, bytes, scratch, 0);
            }
            return cipher.doFinal(scratch, 0);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM refused to hash a chunk", e);
        }
    }
}
