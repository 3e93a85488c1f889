package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.PackBackend.ByteRange;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The bytes of a pack's index {@code packs/0000000001.idx}: what is in the pack and where, so that
 * a store opens without reading its packs. Written once, when its pack is sealed; it can be rebuilt
 * from the pack at any time.
 *
 * <p>Layout, version 2; numbers are big-endian:
 *
 * <pre>
 * offset    bytes  what
 * 0         4      magic "HFIX"
 * 4         4      version, 2
 * 8         16     store incarnation, UUID
 * 24        8      sequence number of the pack
 * 32        8      bytes of the pack
 * 40        4      n, number of frames
 * 44        4      reserved, 0
 * 48        44 n   per frame, by rising offset:
 *                    32  chunk id: the SHA-256 of the frame
 *                    4   offset of the frame in the pack (its record header stands 48 before)
 *                    4   bytes of the frame
 *                    1   kind
 *                    1   flags: 1 when its bytes were found damaged at sealing
 *                    2   reserved, 0
 * 48+44n    32     SHA-256 of all before
 * </pre>
 */
final class PackIndexFile {
    static final int ENTRY_BYTES = 44;
    private static final int MAGIC = 0x48464958;
    private static final int VERSION = 2;
    private static final int HEADER_BYTES = 48;
    private static final int DAMAGED_FLAG = 1;

    private PackIndexFile() {}

    /** One frame of a pack; {@code offset} is that of the frame, not of its record header. */
    record Entry(ChunkId id, FrameKind kind, int offset, int frameBytes, boolean damaged) {}

    /** A parsed index. */
    record Content(UUID incarnation, long sequence, long packBytes, List<Entry> entries) {}

    static byte[] write(UUID incarnation, long sequence, long packBytes, List<Entry> entries) {
        byte[] bytes = new byte[HEADER_BYTES + ENTRY_BYTES * entries.size() + PackFormat.DIGEST_BYTES];
        ByteBuffer out = ByteBuffer.wrap(bytes);
        out.putInt(MAGIC).putInt(VERSION);
        out.putLong(incarnation.getMostSignificantBits());
        out.putLong(incarnation.getLeastSignificantBits());
        out.putLong(sequence).putLong(packBytes).putInt(entries.size()).putInt(0);
        for (Entry entry : entries) {
            out.put(entry.id.bytes());
            out.putInt(entry.offset).putInt(entry.frameBytes).put((byte) entry.kind.code());
            out.put((byte) (entry.damaged ? DAMAGED_FLAG : 0)).putShort((short) 0);
        }
        byte[] checked = Arrays.copyOf(bytes, out.position());
        out.put(Sha256.of(checked));
        return bytes;
    }

    /**
     * Reads an index; empty when its bytes are damaged.
     *
     * @throws StoreException.Corrupt when it is whole, but of an unknown version
     */
    static Optional<Content> parse(byte[] bytes, String file) throws StoreException.Corrupt {
        int checkedBytes = bytes.length - PackFormat.DIGEST_BYTES;
        if (checkedBytes < HEADER_BYTES || (checkedBytes - HEADER_BYTES) % ENTRY_BYTES != 0) {
            return Optional.empty();
        }
        byte[] digest = Sha256.of(Arrays.copyOf(bytes, checkedBytes));
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (!Arrays.equals(digest, Arrays.copyOfRange(bytes, checkedBytes, bytes.length)) || in.getInt() != MAGIC) {
            return Optional.empty();
        }
        int version = in.getInt();
        if (version != VERSION) {
            throw new StoreException.Corrupt(
                    "Refused pack index %s: version %s is unknown here; delete it to rebuild it from its pack"
                            .formatted(file, version));
        }
        UUID incarnation = new UUID(in.getLong(), in.getLong());
        long sequence = in.getLong();
        long packBytes = in.getLong();
        int count = in.getInt();
        if (count != (checkedBytes - HEADER_BYTES) / ENTRY_BYTES) {
            return Optional.empty();
        }
        Entry[] entries = new Entry[count];
        for (int i = 0; i < count; i++) {
            int at = HEADER_BYTES + ENTRY_BYTES * i;
            FrameKind kind = FrameKind.ofCode(bytes[at + 40]);
            if (kind == null) {
                return Optional.empty();
            }
            entries[i] = new Entry(
                    ChunkId.of(bytes, at, ChunkId.BYTES),
                    kind,
                    in.getInt(at + 32),
                    in.getInt(at + 36),
                    (bytes[at + 41] & DAMAGED_FLAG) != 0);
        }
        return Optional.of(new Content(incarnation, sequence, packBytes, List.of(entries)));
    }

    /** Identifies an index by the last 8 bytes of its SHA-256 trailer. Needs only the end of the index. */
    static long digest(byte[] index) {
        return index.length < Long.BYTES ? 0 : ByteBuffer.wrap(index).getLong(index.length - Long.BYTES);
    }

    /** Returns the ranges of the pack header and of the records of the given kinds; empty if the index is damaged. */
    static Optional<ByteRanges> byteRanges(byte[] index, String name, Predicate<FrameKind> kinds) throws IOException {
        return parse(index, name).map(content -> {
            List<ByteRange> ranges = new ArrayList<>();
            ranges.add(new ByteRange(0, PackFormat.HEADER_BYTES));
            for (Entry entry : content.entries()) {
                if (kinds.test(entry.kind())) {
                    long at = entry.offset();
                    ranges.add(new ByteRange(at - PackFormat.RECORD_HEADER_BYTES, at + entry.frameBytes()));
                }
            }
            return ByteRanges.of(ranges);
        });
    }
}
