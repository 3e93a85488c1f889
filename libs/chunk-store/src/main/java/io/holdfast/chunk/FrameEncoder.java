package io.holdfast.chunk;

import static io.holdfast.chunk.ChunkSealer.CIPHER_STEP_BYTES;
import static io.holdfast.chunk.ChunkSealer.CODEC_RAW;
import static io.holdfast.chunk.ChunkSealer.CODEC_ZSTD;
import static io.holdfast.chunk.ChunkSealer.TAG_BITS;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.holdfast.chunk.ChunkSealer.Sealed;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiFunction;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** Compresses and encrypts chunks into the frames that {@link ChunkSealer} describes. Holds no client secret. Not thread-safe. */
public final class FrameEncoder implements AutoCloseable {
    private static final Cleaner CLEANER = Cleaner.create();

    /** Chunks of at least this size use zstd level 2, which saves a twelfth of the store. For smaller ones, level 1 is as good. */
    private static final int LARGE_CHUNK_BYTES = 16 << 10;

    private static final byte[] NONCE = new byte[Frame.NONCE_BYTES];

    private final UUID domain;
    private final boolean compresses;
    private final MessageDigest sha256 = Frame.sha256();
    private final Compressor compressor = new Compressor();
    private final Cleaner.Cleanable cleanable;
    private Cipher cipher = ChunkSealer.newCipher();
    private byte[] scratch = new byte[0];
    private byte[] lastKey = new byte[0];

    public FrameEncoder(UUID domain, boolean compresses) {
        this.domain = domain;
        this.compresses = compresses;
        this.cleanable = CLEANER.register(this, compressor);
    }

    /**
     * Whether these bytes encode to the data chunk that a reference names. The trial frame must never leave this method: for other
     * bytes it reuses the chunk's key and nonce.
     */
    public boolean matches(Reference chunk, byte[] plain, int offset, int length) {
        return encode(FrameKind.DATA, plain, offset, length, List.of(), (_, _) -> chunk.key())
                .reference()
                .equals(chunk);
    }

    /** @param keyOf gives the content key for a frame's header and packed bytes */
    Sealed encode(
            FrameKind kind,
            byte[] plain,
            int offset,
            int length,
            List<ChunkId> children,
            BiFunction<ByteBuffer, ByteBuffer, byte[]> keyOf) {
        Objects.checkFromIndexSize(offset, length, plain.length);
        if (length > Frame.MAX_PLAIN_BYTES || children.size() > Frame.MAX_CHILDREN) {
            throw new IllegalArgumentException("%s of %d bytes with %d children; at most %d bytes and %d children"
                    .formatted(kind, length, children.size(), Frame.MAX_PLAIN_BYTES, Frame.MAX_CHILDREN));
        }
        int sealedBytes = pack(plain, offset, length);
        int headerBytes = Frame.headerBytes(children.size());
        byte[] frame = new byte[headerBytes + sealedBytes + Frame.TAG_BYTES];
        Frame.writeHeader(frame, kind, domain, children);
        byte[] key = keyOf.apply(ByteBuffer.wrap(frame, 0, headerBytes), ByteBuffer.wrap(scratch, 0, sealedBytes));
        if (Arrays.equals(key, lastKey)) {
            // Java's cipher refuses the same key and nonce twice in a row.
            cipher = ChunkSealer.newCipher();
        }
        encrypt(frame, headerBytes, sealedBytes, key);
        sha256.update(frame);
        lastKey = key;
        return new Sealed(Reference.of(ChunkId.of(sha256.digest()), key), frame);
    }

    private void encrypt(byte[] frame, int headerBytes, int sealedBytes, byte[] key) {
        try {
            cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, NONCE));
            cipher.updateAAD(frame, 0, headerBytes);
            int at = headerBytes;
            for (int from = 0; from < sealedBytes; from += CIPHER_STEP_BYTES) {
                int bytes = Math.min(CIPHER_STEP_BYTES, sealedBytes - from);
                at += cipher.update(scratch, from, bytes, frame, at);
            }
            cipher.doFinal(frame, at);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM refused to seal a chunk", e);
        }
    }

    /** Writes codec, length and content to the scratch buffer and returns the byte count. */
    private int pack(byte[] plain, int offset, int length) {
        int needed = Frame.SEAL_PREFIX_BYTES + (int) Zstd.compressBound(length);
        if (scratch.length < needed) {
            scratch = new byte[Math.max(needed, Math.min(2 * scratch.length, 5 << 20))];
        }
        byte codec = CODEC_RAW;
        int contentBytes = length;
        if (compresses && length > 0) {
            int compressed = compressor
                    .context()
                    .setLevel(length < LARGE_CHUNK_BYTES ? 1 : 2)
                    .compressByteArray(
                            scratch,
                            Frame.SEAL_PREFIX_BYTES,
                            scratch.length - Frame.SEAL_PREFIX_BYTES,
                            plain,
                            offset,
                            length);
            if (compressed < length) {
                codec = CODEC_ZSTD;
                contentBytes = compressed;
            }
        }
        if (codec == CODEC_RAW) {
            System.arraycopy(plain, offset, scratch, Frame.SEAL_PREFIX_BYTES, length);
        }
        ByteBuffer.wrap(scratch).put(codec).putInt(length);
        return Frame.SEAL_PREFIX_BYTES + contentBytes;
    }

    /** Frees zstd's native memory, which otherwise happens on garbage collection. */
    @Override
    public void close() {
        cleanable.clean();
    }

    /** Owns the lazily created native context. As a cleaning action, it must not reference the encoder. */
    private static final class Compressor implements Runnable {
        private @Nullable ZstdCompressCtx context;

        ZstdCompressCtx context() {
            if (context == null) {
                context = new ZstdCompressCtx();
            }
            return context;
        }

        @Override
        public void run() {
            if (context != null) {
                context.close();
            }
        }
    }
}
