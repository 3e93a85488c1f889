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
 * byte that it seals and so seals one message: that makes the constant nonce safe. As what zstd writes is
 * part of a frame, its levels are part of the format (a golden file holds its output); another version of it
 * costs a second copy of what is read anew, and nothing else.
 *
 * <p>Compression before encryption tells an observer how well a chunk compresses; that, its size and the
 * shape of the tree are what the store can see.
 *
 * <p>Not thread-safe: one per thread; the ciphers and buffers in it are reused.
 */
public final class ChunkSealer implements AutoCloseable {

    static final byte RAW = 0;
    static final byte ZSTD = 1;
    static final int TAG_BITS = 8 * Frame.TAG_BYTES;

    /** Bytes of a {@link #fingerprint}. */
    public static final int FINGERPRINT_BYTES = 16;

    /** Bytes given to the cipher at once: many small calls are compiled soon, few large ones never. */
    static final int STEP_BYTES = 4096;

    private final FrameEncoder encoder;
    private final Mac data;
    private final Mac node;
    private final PlaintextFingerprinter fingerprints;

    /** A chunk as it is stored, and what it takes to read it. The array is the receiver's. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Sealed(Reference reference, byte[] frame) {}

    /** With a client's secrets, which may be forgotten afterwards. */
    public ChunkSealer(ClientKeys keys) {
        this(keys, true);
    }

    /** One whose frames are all of codec 0: a device without zstd can open them. */
    public static ChunkSealer uncompressed(ClientKeys keys) {
        return new ChunkSealer(keys, false);
    }

    private ChunkSealer(ClientKeys keys, boolean compresses) {
        this.encoder = new FrameEncoder(keys.domain(), compresses);
        this.data = keys.dataMac();
        this.node = keys.nodeMac();
        this.fingerprints = new PlaintextFingerprinter(keys);
    }

    static Cipher cipher() {
        try {
            return Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    /**
     * A keyed hash of plain bytes, 16 bytes: to find again, without sealing it, what was sealed before. It is for the agent's own
     * files: in a manifest it would let an attacker pass off junk as known bytes.
     */
    public byte[] fingerprint(byte[] plain, int offset, int length) {
        return fingerprints.of(plain, offset, length);
    }

    /** Seals a chunk of file content. @throws IllegalArgumentException for more than 4 MiB */
    public Sealed data(byte[] plain, int offset, int length) {
        return seal(FrameKind.DATA, data, plain, offset, length, List.of());
    }

    /**
     * Seals a manifest node.
     *
     * @param children what it refers to, each once
     * @throws IllegalArgumentException for more than 4 MiB or 8192 children
     */
    public Sealed node(byte[] plain, List<ChunkId> children) {
        return seal(FrameKind.NODE, node, plain, 0, plain.length, children);
    }

    private Sealed seal(
            FrameKind kind,
            Mac secret,
            byte[] plain,
            int offset,
            int length,
            List<ChunkId> children) {
        return encoder.encode(
                kind,
                plain,
                offset,
                length,
                children,
                (header, packed) -> {
                    secret.update(header);
                    secret.update(packed);
                    return secret.doFinal();
                });
    }

    /** Frees what zstd holds outside the heap; happens by itself when a sealer is forgotten. */
    @Override
    public void close() {
        encoder.close();
    }
}
