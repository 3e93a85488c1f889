package io.holdfast.chunk;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Decrypts and decompresses the frames that {@link ChunkSealer} made, given only their {@link Reference}.
 * Verifies every byte: a frame is the one that the reference names, or is refused.
 *
 * <p>Not thread-safe: one per thread; the cipher and buffer in it are reused.
 */
public final class FrameDecoder implements AutoCloseable {
    private static final Cleaner CLEANER = Cleaner.create();
    private static final byte[] NONCE = new byte[Frame.NONCE_BYTES];

    private final MessageDigest sha256 = Frame.sha256();
    private final Cipher cipher = ChunkSealer.newCipher();
    private final Decompressor decompressor = new Decompressor();
    private final Cleaner.Cleanable cleanable = CLEANER.register(this, decompressor);
    private byte[] scratch = new byte[0];
    private byte[] decompressed = new byte[0];

    /** A decoder holds no secret between calls. */
    public FrameDecoder() {}

    /**
     * The decrypted content of a frame.
     *
     * @param plain the plaintext, in a new array
     * @param children the child ids of a NODE, in the order of its keys; empty for DATA
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Opened(FrameKind kind, byte[] plain, List<ChunkId> children) {}

    /** Plaintext in a part of an array. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Plain(byte[] array, int offset, int length) {}

    /**
     * Opens a DATA or NODE frame.
     *
     * @throws StoreException.Corrupt when it is not the frame that the reference names, or cannot be
     *     opened by its key
     */
    public Opened open(Reference reference, byte[] frame) throws StoreException.Corrupt {
        Frame.Header header = verify(reference, frame);
        Plain plain = decompress(reference.id(), decrypt(reference, frame, header), false);
        return new Opened(header.kind(), plain.array(), header.children());
    }

    private Frame.Header verify(Reference reference, byte[] frame) throws StoreException.Corrupt {
        sha256.update(frame);
        ChunkId id = ChunkId.of(sha256.digest());
        if (!id.equals(reference.id())) {
            throw new StoreException.Corrupt("Chunk " + reference.id() + " is damaged: its bytes are those of " + id);
        }
        Frame.Header header = Frame.parse(frame, 0, frame.length);
        if (header.kind() == FrameKind.PIECE) {
            throw new StoreException.Corrupt("Cannot open " + id + ": a PIECE is not sealed; expected DATA, NODE");
        }
        return header;
    }

    /** @throws StoreException.Corrupt as {@link #open}, or if the frame is not a DATA frame */
    public byte[] data(Reference reference, byte[] frame) throws StoreException.Corrupt {
        return data(reference, frame, false).array();
    }

    /** As {@link #data}, but in an array that the next call reuses. */
    public Plain borrowData(Reference reference, byte[] frame) throws StoreException.Corrupt {
        return data(reference, frame, true);
    }

    private Plain data(Reference reference, byte[] frame, boolean isBorrowed) throws StoreException.Corrupt {
        Frame.Header header = verify(reference, frame);
        if (header.kind() != FrameKind.DATA) {
            throw new StoreException.Corrupt("Chunk " + reference.id() + " of a file is a " + header.kind());
        }
        return decompress(reference.id(), decrypt(reference, frame, header), isBorrowed);
    }

    /** Decrypts into the scratch buffer and returns the byte count. */
    private int decrypt(Reference reference, byte[] frame, Frame.Header header) throws StoreException.Corrupt {
        int headerBytes = header.headerBytes();
        int bodyBytes = header.totalBytes() - headerBytes;
        if (scratch.length < bodyBytes) {
            scratch = new byte[Math.max(bodyBytes, Math.min(2 * scratch.length, 5 << 20))];
        }
        try {
            cipher.init(
                    Cipher.DECRYPT_MODE,
                    new SecretKeySpec(reference.key(), "AES"),
                    new GCMParameterSpec(ChunkSealer.TAG_BITS, NONCE));
            cipher.updateAAD(frame, 0, headerBytes);
            return cipher.doFinal(frame, headerBytes, bodyBytes, scratch, 0);
        } catch (AEADBadTagException e) {
            throw new StoreException.Corrupt(
                    "Chunk " + reference.id() + " does not open with the key of its reference");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM refused to open " + reference.id(), e);
        }
    }

    private Plain decompress(ChunkId id, int bytes, boolean isBorrowed) throws StoreException.Corrupt {
        ByteBuffer in = ByteBuffer.wrap(scratch, 0, bytes);
        byte codec = in.get();
        int length = in.getInt();
        int contentBytes = bytes - Frame.SEAL_PREFIX_BYTES;
        if (length < 0
                || length > Frame.MAX_PLAIN_BYTES
                || codec != ChunkSealer.CODEC_RAW && codec != ChunkSealer.CODEC_ZSTD
                || codec == ChunkSealer.CODEC_RAW && length != contentBytes) {
            throw new StoreException.Corrupt(
                    "Chunk %s has codec %d and %d plain bytes in %d; expected 0 or 1, at most %d"
                            .formatted(id, codec, length, contentBytes, Frame.MAX_PLAIN_BYTES));
        }
        if (codec == ChunkSealer.CODEC_RAW) {
            return isBorrowed
                    ? new Plain(scratch, Frame.SEAL_PREFIX_BYTES, length)
                    : new Plain(Arrays.copyOfRange(scratch, Frame.SEAL_PREFIX_BYTES, bytes), 0, length);
        }
        if (isBorrowed && decompressed.length < length) {
            decompressed = new byte[Math.clamp(2L * decompressed.length, length, Frame.MAX_PLAIN_BYTES)];
        }
        byte[] plain = isBorrowed ? decompressed : new byte[length];
        int count;
        try {
            count = decompressor
                    .context()
                    .decompressByteArray(plain, 0, length, scratch, Frame.SEAL_PREFIX_BYTES, contentBytes);
        } catch (ZstdException e) {
            throw new StoreException.Corrupt("Chunk " + id + " does not decompress: " + e.getMessage());
        }
        if (count != length) {
            throw new StoreException.Corrupt("Chunk %s decompresses to %d bytes, not %d".formatted(id, count, length));
        }
        return new Plain(plain, 0, length);
    }

    /** Frees zstd's native memory, which otherwise happens on garbage collection. */
    @Override
    public void close() {
        cleanable.clean();
    }

    /** Owns the lazily created native context. As a cleaning action, it must not reference the decoder. */
    private static final class Decompressor implements Runnable {
        private @Nullable ZstdDecompressCtx context;

        ZstdDecompressCtx context() {
            if (context == null) {
                context = new ZstdDecompressCtx();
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
