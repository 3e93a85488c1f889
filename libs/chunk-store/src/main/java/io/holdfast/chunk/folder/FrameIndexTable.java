package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameKind;
import java.nio.ByteBuffer;

/**
 * An index table for consecutive packs: one row per frame, in log order, numbered from 0. A table is in the heap
 * ({@link HeapFrameIndexTable}) or in a file ({@link IndexRunFile}). Thread-safe.
 */
interface FrameIndexTable extends AutoCloseable {
    int size();

    /** @throws CorruptTable if the row fails its checksum */
    Row row(int rowIndex);

    /**
     * Returns the last undamaged row before {@code end} with this key, or -1.
     *
     * @throws CorruptTable if a checksum fails
     */
    int find(IdWords key, int end);

    /** Releases off-heap resources. */
    @Override
    default void close() {}

    /** A chunk id as four longs. */
    record IdWords(long a, long b, long c, long d) {
        static IdWords of(ChunkId id) {
            ByteBuffer in = ByteBuffer.wrap(id.bytes());
            return new IdWords(in.getLong(), in.getLong(), in.getLong(), in.getLong());
        }

        ChunkId id() {
            ByteBuffer out = ByteBuffer.allocate(ChunkId.BYTES);
            return ChunkId.of(out.putLong(a).putLong(b).putLong(c).putLong(d).array());
        }

        /** The secret salt prevents clients from choosing ids whose hashes collide. */
        long hash(long salt) {
            return mix(mix(mix(mix(mix(salt, a), b), c), d), salt);
        }

        /** Takes a word into a hash; every bit of both reaches the high half of the result. */
        static long mix(long hash, long word) {
            long mixed = (hash ^ word) * 0x9fb21c651e98df25L;
            return mixed ^ mixed >>> 35;
        }
    }

    /**
     * One frame.
     *
     * @param offset of the frame in its pack
     * @param shape its length in the low 24 bits, its kind in the 4 bits above, and the sign when it is damaged
     */
    record Row(IdWords key, int pack, int offset, int shape) {
        private static final int LENGTH_BITS = 24;
        private static final FrameKind[] KINDS = new FrameKind[16];

        static {
            for (FrameKind kind : FrameKind.values()) {
                KINDS[kind.code()] = kind;
            }
        }

        static Row of(int pack, PackIndexFile.Entry entry) {
            int shape = entry.frameBytes() | entry.kind().code() << LENGTH_BITS;
            int sign = entry.damaged() ? Integer.MIN_VALUE : 0;
            return new Row(IdWords.of(entry.id()), pack, entry.offset(), shape | sign);
        }

        /** Returns a placeholder for a frame of which only the pack is known. */
        static Row placeholder(int pack) {
            return new Row(new IdWords(0, 0, 0, 0), pack, 0, FrameKind.DATA.code() << LENGTH_BITS);
        }

        int frameBytes() {
            return shape & (1 << LENGTH_BITS) - 1;
        }

        /** The offset of the first byte after the frame. */
        long end() {
            return (long) offset + frameBytes();
        }

        FrameKind kind() {
            return KINDS[shape >>> LENGTH_BITS & 0xf];
        }

        /** Whether the frame was known to be damaged when the store was opened. */
        boolean damaged() {
            return shape < 0;
        }
    }

    /** A table's file is damaged; the message gives the offset. */
    final class CorruptTable extends RuntimeException {
        private static final long serialVersionUID = 1;

        CorruptTable(String message) {
            super(message);
        }
    }
}
