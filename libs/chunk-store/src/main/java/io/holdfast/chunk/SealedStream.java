package io.holdfast.chunk;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.holdfast.common.ErrorText;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Compresses and encrypts a stream of any length for a client's own use, with its current secret. Bytes are authenticated before
 * they are returned; truncation and reordering are detected.
 *
 * <pre>
 * stream  salt (32 random bytes) || block ... || block of no plain bytes
 * key     HMAC-SHA-256(client's secret, "holdfast stream 1" || salt)
 * block   length u32 || AES-256-GCM(key, nonce = number of the block from 0, one zstd frame of at most 64 KiB)
 * </pre>
 */
public final class SealedStream {
    private static final int SALT_BYTES = 32;
    private static final int BLOCK_BYTES = 64 << 10;

    private final Cipher cipher = ChunkSealer.newCipher();
    private final SecretKeySpec key;
    private long nextBlockNumber;

    private SealedStream(ClientKeys keys, byte[] salt) {
        Mac mac = keys.nodeMac();
        mac.update("holdfast stream 1".getBytes(StandardCharsets.US_ASCII));
        this.key = new SecretKeySpec(mac.doFinal(salt), "AES");
    }

    /** Seals into {@code target}. Closing the result writes the stream's end, and leaves the target open. */
    public static OutputStream seal(OutputStream target, ClientKeys keys, SecureRandom random) throws IOException {
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        target.write(salt);
        return new SealedStream(keys, salt).new Sealing(new DataOutputStream(target));
    }

    /**
     * Opens what {@link #seal} wrote; the caller closes the source. Reading throws {@link StoreException.Corrupt} where the
     * bytes are damaged or were sealed with another secret.
     */
    public static InputStream open(InputStream source, ClientKeys keys) throws IOException {
        return new SealedStream(keys, source.readNBytes(SALT_BYTES)).new Opening(new DataInputStream(source));
    }

    private byte[] cryptNextBlock(int mode, byte[] bytes) throws GeneralSecurityException {
        byte[] nonce = ByteBuffer.allocate(Frame.NONCE_BYTES)
                .putInt(0)
                .putLong(nextBlockNumber++)
                .array();
        cipher.init(mode, key, new GCMParameterSpec(ChunkSealer.TAG_BITS, nonce));
        return cipher.doFinal(bytes);
    }

    private final class Sealing extends OutputStream {
        private final DataOutputStream target;
        private final ByteBuffer plain = ByteBuffer.allocate(BLOCK_BYTES);

        Sealing(DataOutputStream target) {
            this.target = target;
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one});
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
                int step = Math.min(length - done, plain.remaining());
                plain.put(bytes, offset + done, step);
                done += step;
                if (!plain.hasRemaining()) {
                    writeBlock();
                }
            }
        }

        private void writeBlock() throws IOException {
            try {
                byte[] sealed = cryptNextBlock(
                        Cipher.ENCRYPT_MODE, Zstd.compress(Arrays.copyOf(plain.array(), plain.position()), 1));
                target.writeInt(sealed.length);
                target.write(sealed);
                plain.clear();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("AES-GCM refused to seal a block", e);
            }
        }

        @Override
        public void close() throws IOException {
            if (plain.position() > 0) {
                writeBlock();
            }
            writeBlock();
        }
    }

    private final class Opening extends InputStream {
        private final DataInputStream source;
        private final ByteBuffer plain = ByteBuffer.allocate(BLOCK_BYTES).limit(0);
        private boolean ended;

        Opening(DataInputStream source) {
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            return hasMore() ? plain.get() & 0xff : -1;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (length > 0 && !hasMore()) {
                return -1;
            }
            int step = Math.min(length, plain.remaining());
            plain.get(bytes, offset, step);
            return step;
        }

        private boolean hasMore() throws IOException {
            if (!plain.hasRemaining() && !ended) {
                int bytes = readBlock();
                plain.clear().limit(bytes);
                ended = bytes == 0;
            }
            return !ended;
        }

        private int readBlock() throws IOException {
            try {
                int length = source.readInt();
                if (length < Frame.TAG_BYTES || length > 2 * BLOCK_BYTES) {
                    throw new StoreException.Corrupt("A sealed stream has a block of " + length + " bytes");
                }
                byte[] sealed = new byte[length];
                source.readFully(sealed);
                return (int) Zstd.decompress(plain.array(), cryptNextBlock(Cipher.DECRYPT_MODE, sealed));
            } catch (EOFException | GeneralSecurityException | ZstdException e) {
                throw new StoreException.Corrupt(
                        "A sealed stream is cut, damaged, or of another secret: " + ErrorText.of(e));
            }
        }
    }
}
