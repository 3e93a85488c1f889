package io.holdfast.chunk;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Compresses, seals and names chunks with a client's {@link ClientKeys}. {@link Opener} is the way back.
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
public final class Sealer implements AutoCloseable {
    private static final Cleaner CLEANER = Cleaner.create();
    static final byte RAW = 0;
    static final byte ZSTD = 1;
    static final int TAG_BITS = 8 * Frame.TAG_BYTES;

    /** Bytes of a {@link #fingerprint}. */
    public static final int FINGERPRINT_BYTES = 16;

    /** From here on zstd's level is 2, which saves a twelfth of the store; below, level 1 does as well. */
    private static final int LARGE_BYTES = 16 << 10;

    /** Bytes given to the cipher at once: many small calls are compiled soon, few large ones never. */
    static final int STEP_BYTES = 4096;

    private static final byte[] NONCE = new byte[Frame.NONCE_BYTES];

    private final boolean compresses;
    private final UUID domain;
    private final Mac data;
    private final Mac node;
    private final Fingerprints fingerprints;
    private final MessageDigest sha256 = Frame.sha256();
    private final Compressor compressor = new Compressor();
    private final Cleaner.Cleanable cleanable;
    private Cipher cipher = cipher();
    private byte[] scratch = new byte[0];
    private byte[] lastKey = new byte[0];

    /** A chunk as it is stored, and what it takes to read it. The array is the receiver's. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Sealed(Reference reference, byte[] frame) {}

    /** With a client's secrets, which may be forgotten afterwards. */
    public Sealer(ClientKeys keys) {
        this(keys, true);
    }

    /** One whose frames are all of codec 0: a device without zstd can open them. */
    public static Sealer uncompressed(ClientKeys keys) {
        return new Sealer(keys, false);
    }

    private Sealer(ClientKeys keys, boolean compresses) {
        this.compresses = compresses;
        this.domain = keys.domain();
        this.data = keys.dataMac();
        this.node = keys.nodeMac();
        this.fingerprints = new Fingerprints(keys);
        this.cleanable = CLEANER.register(this, compressor);
    }

    static Cipher cipher() {
        try {
            return Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    /**
     * A keyed hash of plain bytes, 16 bytes: to find again, without sealing it, what was sealed before.
     * It is for the agent's own files: in a manifest it would let a thief pass off junk as known bytes.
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
        Objects.checkFromIndexSize(offset, length, plain.length);
        if (length > Frame.MAX_PLAIN_BYTES || children.size() > Frame.MAX_CHILDREN) {
            throw new IllegalArgumentException(
                    "%s of %d bytes with %d children; at most %d bytes and %d children"
                            .formatted(
                                    kind,
                                    length,
                                    children.size(),
                                    Frame.MAX_PLAIN_BYTES,
                                    Frame.MAX_CHILDREN));
        }
        int sealedBytes = pack(plain, offset, length);
        int headerBytes = Frame.headerBytes(children.size());
        byte[] frame = new byte[headerBytes + sealedBytes + Frame.TAG_BYTES];
        Frame.writeHeader(frame, kind, domain, children);
        secret.update(frame, 0, headerBytes);
        secret.update(scratch, 0, sealedBytes);
        byte[] key = secret.doFinal();
        if (Arrays.equals(key, lastKey)) {
            cipher = cipher(); // the same message again: Java's refuses one key and nonce twice
            // running
        }
        encrypt(frame, headerBytes, sealedBytes, key);
        sha256.update(frame);
        lastKey = key;
        return new Sealed(Reference.of(ChunkId.of(sha256.digest()), key), frame);
    }

    private void encrypt(byte[] frame, int headerBytes, int sealedBytes, byte[] key) {
        try {
            cipher.init(
                    Cipher.ENCRYPT_MODE,
                    new SecretKeySpec(key, "AES"),
                    new GCMParameterSpec(TAG_BITS, NONCE));
            cipher.updateAAD(frame, 0, headerBytes);
            int at = headerBytes;
            for (int from = 0; from < sealedBytes; from += STEP_BYTES) {
                int bytes = Math.min(STEP_BYTES, sealedBytes - from);
                at += cipher.update(scratch, from, bytes, frame, at);
            }
            cipher.doFinal(frame, at);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM refused to seal a chunk", e);
        }
    }

    /** Puts codec, length and content into the scratch buffer; answers how many bytes they are. */
    private int pack(byte[] plain, int offset, int length) {
        int needed = Frame.SEAL_PREFIX_BYTES + (int) Zstd.compressBound(length);
        if (scratch.length < needed) {
            scratch = new byte[Math.max(needed, Math.min(2 * scratch.length, 5 << 20))];
        }
        byte codec = RAW;
        int contentBytes = length;
        if (compresses && length > 0) {
            int compressed =
                    compressor
                            .context()
                            .setLevel(length < LARGE_BYTES ? 1 : 2)
                            .compressByteArray(
                                    scratch,
                                    Frame.SEAL_PREFIX_BYTES,
                                    scratch.length - Frame.SEAL_PREFIX_BYTES,
                                    plain,
                                    offset,
                                    length);
            if (compressed < length) {
                codec = ZSTD;
                contentBytes = compressed;
            }
        }
        if (codec == RAW) {
            System.arraycopy(plain, offset, scratch, Frame.SEAL_PREFIX_BYTES, length);
        }
        ByteBuffer.wrap(scratch).put(codec).putInt(length);
        return Frame.SEAL_PREFIX_BYTES + contentBytes;
    }

    /** Frees what zstd holds outside the heap; happens by itself when a sealer is forgotten. */
    @Override
    public void close() {
        cleanable.clean();
    }

    /** The native context, made when first needed. Must not refer to the sealer. */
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
