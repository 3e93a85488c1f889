package io.holdfast.importers.format1;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.chunk.Argon2id;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Unlocks passphrase slots, and decrypts DATA and NODE frames with their keys. Slots and frames have their domain and key epoch
 * in bytes 8 to 27.
 */
final class Format1Keys {
    private static final int SLOT_BYTES = 148;
    private static final int MAX_CHILDREN = 8192;
    private static final int MAX_PLAIN_BYTES = 4 << 20;

    /** By domain and key epoch: a 32-byte HMAC key for ids, followed by a 32-byte AES key. */
    private final Map<ByteString, byte[]> secrets = new HashMap<>();

    /** Decrypts a slot and keeps its keys. Returns false if the slot is damaged or the passphrase is wrong. */
    boolean unlock(String base64, char[] passphrase) {
        byte[] key = {};
        try {
            byte[] slot = Arrays.copyOf(Base64.getDecoder().decode(base64), SLOT_BYTES);
            ByteBuffer in = ByteBuffer.wrap(slot);
            Argon2id.Cost cost = new Argon2id.Cost(in.getInt(44), in.getInt(48), in.getInt(52));
            key = Argon2id.derive(passphrase, Arrays.copyOfRange(slot, 28, 44), cost, 32);
            secrets.put(ByteString.copyFrom(slot, 8, 20), decrypt(key, 0, slot, 68));
            return true;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        } finally {
            Arrays.fill(key, (byte) 0);
        }
    }

    ByteString decode(ByteString id, byte[] frame) throws IOException {
        byte[] secret = secrets.get(ByteString.copyFrom(frame, 8, 20));
        if (secret == null) {
            throw new IOException("damaged, or its key does not open with this passphrase");
        }
        int childBytes = 32 * Math.clamp(ByteBuffer.wrap(frame).getInt(60), 0, MAX_CHILDREN);
        if (frame.length < 80 + childBytes + 5 + 16) {
            throw new IOException("damaged");
        }
        try {
            byte[] body = decrypt(secret, 32, frame, 80 + childBytes); // codec, plain length, content
            byte[] plain = Arrays.copyOfRange(body, 5, body.length);
            if (body[0] == 1) {
                plain = Zstd.decompress(plain, Math.clamp(ByteBuffer.wrap(body).getInt(1), 0, MAX_PLAIN_BYTES));
            }
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, 0, 32, "HmacSHA256"));
            mac.update(frame[5]); // the kind
            mac.update(frame, 60, 4 + childBytes);
            if (!ByteString.copyFrom(mac.doFinal(plain)).equals(id)) {
                throw new IOException("damaged");
            }
            return UnsafeByteOperations.unsafeWrap(plain);
        } catch (GeneralSecurityException | ZstdException e) {
            throw new IOException("damaged", e);
        }
    }

    /** The header ends with the nonce, and is the associated data. */
    private static byte[] decrypt(byte[] key, int keyOffset, byte[] bytes, int headerBytes)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                Cipher.DECRYPT_MODE,
                new SecretKeySpec(key, keyOffset, 32, "AES"),
                new GCMParameterSpec(128, bytes, headerBytes - 12, 12));
        cipher.updateAAD(bytes, 0, headerBytes);
        return cipher.doFinal(bytes, headerBytes, bytes.length - headerBytes);
    }

    void wipe() {
        secrets.values().forEach(secret -> Arrays.fill(secret, (byte) 0));
        secrets.clear();
    }
}
