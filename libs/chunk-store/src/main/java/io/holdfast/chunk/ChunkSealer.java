package io.holdfast.chunk;

import java.security.GeneralSecurityException;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.Mac;

/**
 * Compresses and encrypts ("seals") chunks into frames with a client's {@link ClientKeys}. {@link FrameDecoder} is the inverse.
 *
 * <pre>
 * E            codec u8 || plain length u32 || raw bytes (codec 0) or one zstd frame (codec 1)
 * content key  HMAC-SHA-256(secret, header || E)     the domain's secret for DATA, the client's for NODE
 * frame        header || AES-256-GCM(content key, nonce 0, E), the header as associated data
 * id           SHA-256(frame)
 * </pre>
 *
 * <p>Equal chunks of a domain give equal frames, so they are stored once. A content key depends on every
 * byte that it seals and so seals one message: that makes the constant nonce safe. The zstd output is part of a frame, so
 * the compression levels are part of the format (checked by a golden file). A different zstd version only costs a second
 * copy of the data that is read again.
 *
 * <p>Compression before encryption tells an observer how well a chunk compresses; that, its size and the
 * shape of the tree are what the store can see.
 *
 * <p>Not thread-safe: one per thread; the ciphers and buffers in it are reused.
 */
public final class ChunkSealer implements AutoCloseable {

    static final byte CODEC_RAW = 0;
    static final byte CODEC_ZSTD = 1;
    static final int TAG_BITS = 8 * Frame.TAG_BYTES;

    public static final int FINGERPRINT_BYTES = 16;

    /** Bytes per cipher call. Many small calls get JIT-compiled early; a few large ones never do. */
    static final int CIPHER_STEP_BYTES = 4096;

    private final FrameEncoder encoder;
    private final Mac dataMac;
    private final Mac nodeMac;
    private final PlaintextFingerprinter fingerprinter;

    /** An encrypted frame and the reference needed to read it. The receiver owns the array. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Sealed(Reference reference, byte[] frame) {}

    public ChunkSealer(ClientKeys keys) {
        this(keys, true);
    }

    /** Creates a sealer that never compresses, for readers without zstd. */
    public static ChunkSealer uncompressed(ClientKeys keys) {
        return new ChunkSealer(keys, false);
    }

    private ChunkSealer(ClientKeys keys, boolean compresses) {
        this.encoder = new FrameEncoder(keys.domain(), compresses);
        this.dataMac = keys.dataMac();
        this.nodeMac = keys.nodeMac();
        this.fingerprinter = new PlaintextFingerprinter(keys);
    }

    static Cipher newCipher() {
        try {
            return Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    /**
     * Returns a keyed 16-byte hash of plaintext, to recognize a known chunk without sealing it. For the agent's local files
     * only: in a manifest it would let an attacker pass off junk as known data.
     */
    public byte[] fingerprint(byte[] plain, int offset, int length) {
        return fingerprinter.fingerprint(plain, offset, length);
    }

    /** Seals a chunk of file content. @throws IllegalArgumentException for more than 4 MiB */
    public Sealed data(byte[] plain, int offset, int length) {
        return seal(FrameKind.DATA, dataMac, plain, offset, length, List.of());
    }

    /**
     * Seals a manifest node.
     *
     * @param children what it refers to, each once
     * @throws IllegalArgumentException for more than 4 MiB or 8192 children
     */
    public Sealed node(byte[] plain, List<ChunkId> children) {
        return seal(FrameKind.NODE, nodeMac, plain, 0, plain.length, children);
    }

    private Sealed seal(FrameKind kind, Mac secret, byte[] plain, int offset, int length, List<ChunkId> children) {
        return encoder.encode(kind, plain, offset, length, children, (header, packed) -> {
            secret.update(header);
            secret.update(packed);
            return secret.doFinal();
        });
    }

    /** Frees zstd's native memory, which otherwise happens on garbage collection. */
    @Override
    public void close() {
        encoder.close();
    }
}
