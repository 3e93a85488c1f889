package io.holdfast.chunk;

import io.holdfast.standard.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * One chunk as stored and transferred: a cleartext header and a body, which is encrypted except in a PIECE frame. Its id is the
 * SHA-256 of both. Verifying the id and following child ids needs no key; reading the body needs a {@link Reference}.
 *
 * <p>Layout, version 2; numbers are big-endian:
 *
 * <pre>
 * offset    bytes  what
 * 0         4      magic "HFFR"
 * 4         1      version, 2
 * 5         1      kind: 1 DATA, 2 NODE, 3 PIECE
 * 6         2      reserved, 0
 * 8         16     dedup domain, UUID
 * 24        4      b, bytes of the body, at most 4 MiB + 21
 * 28        4      n, number of child ids: DATA 0, NODE at most 8192, PIECE 1
 * 32        32 n   child ids, each once
 * 32+32n    b      the body: AES-256-GCM ciphertext and its tag of 16 bytes, with all that stands
 *                  before it as associated data; of a PIECE a clear PieceBody (manifest.proto)
 * </pre>
 *
 * <p>What is inside the seal, and where its key comes from: {@link ChunkSealer}, {@link PieceHeader}.
 */
public final class Frame {
    public static final int MAX_CHILDREN = 8192;

    /** Also the upper bound of a Chunking's {@code maxBytes}. */
    public static final int MAX_PLAIN_BYTES = 4 << 20;

    /** Bytes inside the seal before the content: codec and plain length. */
    static final int SEAL_PREFIX_BYTES = 5;

    static final int TAG_BYTES = 16;
    static final int NONCE_BYTES = 12;

    public static final int MAX_BODY_BYTES = MAX_PLAIN_BYTES + SEAL_PREFIX_BYTES + TAG_BYTES;

    private static final int MAGIC = 0x48464652;
    private static final int VERSION = 2;
    private static final int FIXED_BYTES = 32;

    public static final int MAX_BYTES = FIXED_BYTES + ChunkId.BYTES * MAX_CHILDREN + MAX_BODY_BYTES;

    private static final MessageDigest SHA256 = Sha256.newDigest();

    private Frame() {}

    /** Returns the SHA-256 of the bytes, without checking that they are a frame. */
    public static ChunkId id(byte[] frame) {
        return id(frame, 0, frame.length);
    }

    public static ChunkId id(byte[] bytes, int offset, int length) {
        MessageDigest sha256 = sha256();
        sha256.update(bytes, offset, length);
        return ChunkId.of(sha256.digest());
    }

    /** Clones a prototype, because looking up the algorithm takes longer than hashing a small file. */
    static MessageDigest sha256() {
        try {
            return (MessageDigest) SHA256.clone();
        } catch (CloneNotSupportedException e) {
            return Sha256.newDigest();
        }
    }

    /**
     * Reads the header of the frame that fills the given range.
     *
     * @throws StoreException.Corrupt when it is not a frame, or one of an unknown version
     */
    public static Header parse(byte[] bytes, int offset, int length) throws StoreException.Corrupt {
        if (length < FIXED_BYTES) {
            throw corrupt(length + " bytes, fewer than a header has");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes, offset, length);
        int magic = in.getInt();
        if (magic != MAGIC) {
            throw corrupt("magic is " + Integer.toHexString(magic) + ", not 48464652");
        }
        int version = in.get() & 0xff;
        if (version != VERSION) {
            throw corrupt("version " + version + " is unknown here; this program reads version 2");
        }
        int code = in.get() & 0xff;
        FrameKind kind = FrameKind.ofCode(code);
        if (kind == null) {
            throw corrupt("kind " + code + " is unknown here");
        }
        if (in.getShort() != 0) {
            throw corrupt("reserved bytes are not zero");
        }
        UUID domain = new UUID(in.getLong(), in.getLong());
        int bodyBytes = in.getInt();
        int count = in.getInt();
        int maxChildren = switch (kind) {
            case DATA -> 0;
            case NODE -> MAX_CHILDREN;
            case PIECE -> 1;
        };
        if (count < 0 || count > maxChildren || kind == FrameKind.PIECE && count != 1) {
            throw corrupt("a " + kind + " with " + count + " children");
        }
        int headerBytes = headerBytes(count);
        if (bodyBytes < 0
                || bodyBytes > MAX_BODY_BYTES
                || kind != FrameKind.PIECE && bodyBytes < SEAL_PREFIX_BYTES + TAG_BYTES
                || headerBytes + bodyBytes != length) {
            throw corrupt("%d bytes; the header says %d children and a body of %d".formatted(length, count, bodyBytes));
        }
        List<ChunkId> children = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            children.add(ChunkId.of(bytes, in.position(), ChunkId.BYTES));
            in.position(in.position() + ChunkId.BYTES);
        }
        return new Header(kind, domain, children, headerBytes, length);
    }

    private static StoreException.Corrupt corrupt(String what) {
        return new StoreException.Corrupt("Not a frame: " + what);
    }

    static int headerBytes(int children) {
        return FIXED_BYTES + ChunkId.BYTES * children;
    }

    /** Writes the header at the start of {@code frame}. The body length follows from the array length. */
    static void writeHeader(byte[] frame, FrameKind kind, UUID domain, List<ChunkId> children) {
        ByteBuffer out = ByteBuffer.wrap(frame);
        out.putInt(MAGIC).put((byte) VERSION).put((byte) kind.code()).putShort((short) 0);
        out.putLong(domain.getMostSignificantBits()).putLong(domain.getLeastSignificantBits());
        out.putInt(frame.length - headerBytes(children.size())).putInt(children.size());
        for (ChunkId child : children) {
            child.copyTo(frame, out.position());
            out.position(out.position() + ChunkId.BYTES);
        }
    }

    /**
     * The cleartext header of a frame.
     *
     * @param children what it refers to, in the order of the header
     * @param headerBytes bytes before the body
     * @param totalBytes bytes of the whole frame
     */
    public record Header(FrameKind kind, UUID domain, List<ChunkId> children, int headerBytes, int totalBytes) {
        public Header {
            children = List.copyOf(children);
        }
    }
}
