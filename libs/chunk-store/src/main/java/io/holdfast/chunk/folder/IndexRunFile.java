package io.holdfast.chunk.folder;

import io.holdfast.chunk.FrameKind;
import io.holdfast.common.Checksums;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;

/**
 * An index run, such as {@code index/0000000001-0000000042.run}: an on-disk frame table that merges the indexes of a range of packs
 * and supports lookup by id. Written once, and memory-mapped for reading.
 *
 * <p>The rows are sorted by the high 39 bits of their salted hash, and that order is cut into buckets of about 16. A
 * look-up reads one bucket of the filter, which has 16 more bits of each hash: they turn away all but one in 4,000 of the
 * ids that are absent. Only then does it read a row index ("place") and a row. The filter takes 2.5 bytes a frame and should
 * stay in memory; the other 52 bytes need not.
 *
 * <p>Every lookup, including a miss, verifies the bytes it uses. So opening reads only the summary, and later corruption is still
 * detected. Checksums are {@link IdWords#mix} over the salt, the position and the bytes.
 *
 * <p>Layout, version 1; numbers are big-endian:
 *
 * <pre>
 * bytes        what
 * 48 n         rows, in the order of the log: 32 id, 4 pack, 4 offset, 4 shape ({@link Row}), 4 check
 * 8 (n/16+2)   buckets: 4 where it begins among the sorted, 4 check of that, its end and its marks; then n, 0
 * 2 n          marks, sorted: the low 16 of the 39 bits
 * 4 n          places of the rows, sorted: 1 the other bytes XORed, 3 place
 * s            summary: 4 magic "HFRN", 4 version, 16 store incarnation, 8 salt, 4 number of packs;
 *              for each pack a {@link Listing}: 4 + 4 + 8 + 8 + 8 + 8;
 *              the places of PIECE frames, then of damaged frames: each 4 length, and a BitSet's bytes
 * 8            4 s, 4 CRC-32C of the summary
 * </pre>
 */
final class IndexRunFile implements FrameIndexTable {
    private static final int MAGIC = 0x4846524e;
    private static final int VERSION = 1;
    private static final int ROW_BYTES = 48;
    private static final int LISTING_BYTES = 40;
    private static final int ROW_INDEX_BITS = 24;
    private static final int MAX_ROWS = 1 << ROW_INDEX_BITS;
    private static final int MAX_SUMMARY_BYTES = 64 << 20;

    private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfChar CHAR = ValueLayout.JAVA_CHAR_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    /**
     * Identifies a pack and index from which a run was built.
     *
     * @param frames the number of indexed frames
     * @param frameBytes their total size
     * @param packBytes the pack's length according to its index
     * @param fileBytes the pack's actual length
     * @param digest see {@link PackIndexFile#digest}
     */
    record Listing(int pack, int frames, long frameBytes, long packBytes, long fileBytes, long digest) {
        static Listing of(int pack, List<PackIndexFile.Entry> all, long packBytes, long fileBytes, long digest) {
            long frameBytes =
                    all.stream().mapToLong(PackIndexFile.Entry::frameBytes).sum();
            return new Listing(pack, all.size(), frameBytes, packBytes, fileBytes, digest);
        }
    }

    /** The metadata at the end of a run file. {@code pieces} and {@code damaged} hold row indexes. */
    record Summary(UUID incarnation, long salt, List<Listing> packs, BitSet pieces, BitSet damaged) {}

    private final Path path;
    private final MappedFile file;
    private final Summary summary;
    private final long salt;
    private final int size;
    private final int buckets;
    private final long bucketsOffset;
    private final long marksOffset;
    private final long rowIndexesOffset;

    private IndexRunFile(Path path, MappedFile file) throws IOException {
        this.path = path;
        this.file = file;
        long end = file.sequential().byteSize() - 8;
        int length = end < 0 ? -1 : file.randomAccess().get(INT, end);
        require(length >= 0 && length <= Math.min(end, MAX_SUMMARY_BYTES), "it is cut short");
        byte[] bytes = file.sequential().asSlice(end - length, length).toArray(ValueLayout.JAVA_BYTE);
        int crc = file.randomAccess().get(INT, end + 4);
        require(Checksums.crc32c(bytes, 0, length) == crc, "its summary is damaged");
        this.summary = parseSummary(ByteBuffer.wrap(bytes));
        long rows = summary.packs.stream().mapToLong(Listing::frames).sum();
        this.salt = summary.salt;
        this.size = (int) rows;
        this.buckets = bucketCount(size);
        this.bucketsOffset = ROW_BYTES * rows;
        this.marksOffset = bucketsOffset + 8L * (buckets + 1);
        this.rowIndexesOffset = marksOffset + 2 * rows;
        require(rows <= MAX_ROWS && rowIndexesOffset + 4 * rows == end - length, "it has a wrong length");
        require(Math.max(summary.pieces.length(), summary.damaged.length()) <= size, "it is malformed");
    }

    /** Maps a run and reads its summary. @throws IOException if the file is not a valid run */
    static IndexRunFile open(Path path) throws IOException {
        MappedFile file = MappedFile.of(path);
        try {
            return new IndexRunFile(path, file);
        } catch (IOException | InternalError e) {
            file.arena().close();
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Summary parseSummary(ByteBuffer in) throws IOException {
        require(in.remaining() >= 36 && in.getInt() == MAGIC, "it is not an index run");
        require(in.getInt() == VERSION, "another release has written it, in another layout");
        UUID incarnation = new UUID(in.getLong(), in.getLong());
        long salt = in.getLong();
        int count = in.getInt();
        require(count > 0 && count <= in.remaining() / LISTING_BYTES, "it is malformed");
        List<Listing> packs = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            packs.add(new Listing(in.getInt(), in.getInt(), in.getLong(), in.getLong(), in.getLong(), in.getLong()));
            Listing one = packs.getLast();
            require(one.frames >= 0 && one.packBytes >= PackFormat.HEADER_BYTES, "it is malformed");
        }
        return new Summary(incarnation, salt, packs, readBitSet(in), readBitSet(in));
    }

    private static BitSet readBitSet(ByteBuffer in) throws IOException {
        int length = in.remaining() < 4 ? -1 : in.getInt();
        require(length >= 0 && length <= in.remaining(), "it is malformed");
        byte[] bytes = new byte[length];
        in.get(bytes);
        return BitSet.valueOf(bytes);
    }

    private static void require(boolean condition, String message) throws IOException {
        if (!condition) {
            throw new IOException(message);
        }
    }

    Path path() {
        return path;
    }

    Summary summary() {
        return summary;
    }

    /** Loads the filter into the page cache, which is much faster than faulting it in page by page. */
    void loadFilter() {
        try {
            file.sequential()
                    .asSlice(bucketsOffset, rowIndexesOffset - bucketsOffset)
                    .load();
        } catch (InternalError e) {
            // A page is unreadable; the first lookup that needs it rebuilds the run.
        }
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Row row(int rowIndex) {
        return row(file.sequential(), rowIndex);
    }

    private Row row(MemorySegment bytes, int rowIndex) {
        long at = (long) ROW_BYTES * rowIndex;
        IdWords key = new IdWords(
                bytes.get(LONG, at), bytes.get(LONG, at + 8), bytes.get(LONG, at + 16), bytes.get(LONG, at + 24));
        Row row = new Row(key, bytes.get(INT, at + 32), bytes.get(INT, at + 36), bytes.get(INT, at + 40));
        if (rowChecksum(row, key.hash(salt), rowIndex) != bytes.get(INT, at + 44)) {
            throw corruptAt(at);
        }
        return row;
    }

    @Override
    public int find(IdWords key, int end) {
        MemorySegment bytes = file.randomAccess();
        long sought = sortKey(key.hash(salt), 0);
        int bucket = bucket(sought, buckets);
        long at = bucketsOffset + 8L * bucket;
        int from = bytes.get(INT, at);
        int to = bytes.get(INT, at + 8);
        if (from < 0 || from > to || to > size) {
            throw corruptAt(at);
        }
        long check = bucketChecksum(salt, bucket, from, to);
        int found = -1;
        for (int i = from; i < to; i++) {
            char mark = bytes.get(CHAR, marksOffset + 2L * i);
            check = IdWords.mix(check, mark);
            if (mark == mark(sought)) {
                found = Math.max(found, matchCandidate(i, key, sought, end));
            }
        }
        if ((int) (check >>> 32) != bytes.get(INT, at + 4)) {
            throw corruptAt(at);
        }
        return found;
    }

    /** Returns the index of the i-th row in hash order. */
    private int rowIndexAt(int i) {
        long at = rowIndexesOffset + 4L * i;
        int stored = file.randomAccess().get(INT, at);
        int rowIndex = stored & MAX_ROWS - 1;
        if (stored != withParity(rowIndex) || rowIndex >= size) {
            throw corruptAt(at);
        }
        return rowIndex;
    }

    /** Returns the index of the i-th row in hash order if it satisfies {@link #find}, else -1. */
    private int matchCandidate(int i, IdWords key, long sought, int end) {
        int rowIndex = rowIndexAt(i);
        Row row = row(file.randomAccess(), rowIndex);
        long rowSortKey = sortKey(row.key().hash(salt), 0);
        if (mark(rowSortKey) != mark(sought) || bucket(rowSortKey, buckets) != bucket(sought, buckets)) {
            throw corruptAt(rowIndexesOffset + 4L * i);
        }
        return rowIndex < end && !row.damaged() && row.key().equals(key) ? rowIndex : -1;
    }

    private CorruptTable corruptAt(long at) {
        return new CorruptTable("it is damaged near offset " + at);
    }

    /** Later reads throw {@link IllegalStateException}. */
    @Override
    public void close() {
        file.arena().close();
    }

    private static int bucketCount(int rows) {
        return rows / 16 + 1;
    }

    private static long sortKey(long hash, int rowIndex) {
        return hash >>> 1 & -MAX_ROWS | rowIndex;
    }

    private static int bucket(long sortKey, int buckets) {
        return (int) ((sortKey >>> 40) * buckets >>> 23);
    }

    private static char mark(long sortKey) {
        return (char) (sortKey >>> ROW_INDEX_BITS);
    }

    private static int withParity(int rowIndex) {
        return (rowIndex ^ rowIndex >>> 8 ^ rowIndex >>> 16) << ROW_INDEX_BITS | rowIndex;
    }

    private static int rowChecksum(Row row, long hash, int rowIndex) {
        long check = IdWords.mix(IdWords.mix(hash, rowIndex), row.pack());
        return (int) (IdWords.mix(IdWords.mix(check, row.offset()), row.shape()) >>> 32);
    }

    private static long bucketChecksum(long salt, int bucket, int from, int to) {
        return IdWords.mix(IdWords.mix(IdWords.mix(salt, bucket), from), to);
    }

    /** Writes a run file, using 8 bytes of heap per row. Add all rows, then call {@link #finish}. Not thread-safe. */
    static final class Writer implements Closeable {
        /** Limits dirty pages, which count as memory and delay the fsyncs of packs. */
        private static final int SYNC_INTERVAL_BYTES = 32 << 20;

        private final PackBackend.Appender file;
        private final Summary summary;
        private final long[] sortKeys;
        private final ByteBuffer buffer = ByteBuffer.allocate(64 << 10);
        private int rows;
        private int unsyncedBytes;

        /** @param file empty; is closed with this writer */
        Writer(PackBackend.Appender file, UUID incarnation, long salt, List<Listing> packs) {
            this.file = file;
            this.summary = new Summary(incarnation, salt, packs, new BitSet(), new BitSet());
            this.sortKeys = new long[packs.stream().mapToInt(Listing::frames).sum()];
        }

        void add(Row row) throws IOException {
            IdWords key = row.key();
            long hash = key.hash(summary.salt);
            bufferWithSpace().putLong(key.a()).putLong(key.b()).putLong(key.c()).putLong(key.d());
            bufferWithSpace().putInt(row.pack()).putInt(row.offset()).putInt(row.shape());
            bufferWithSpace().putInt(rowChecksum(row, hash, rows));
            if (row.kind() == FrameKind.PIECE) {
                summary.pieces.set(rows);
            }
            if (row.damaged()) {
                summary.damaged.set(rows);
            }
            sortKeys[rows] = sortKey(hash, rows);
            rows++;
        }

        /** Writes the rest, and fsyncs. */
        void finish() throws IOException {
            require(rows == sortKeys.length, "its packs list another number of frames");
            Arrays.sort(sortKeys);
            int buckets = bucketCount(rows);
            int to = 0;
            for (int bucket = 0; bucket < buckets; bucket++) {
                int from = to;
                while (to < rows && bucket(sortKeys[to], buckets) == bucket) {
                    to++;
                }
                long check = bucketChecksum(summary.salt, bucket, from, to);
                for (int i = from; i < to; i++) {
                    check = IdWords.mix(check, mark(sortKeys[i]));
                }
                bufferWithSpace().putInt(from).putInt((int) (check >>> 32));
            }
            bufferWithSpace().putInt(rows).putInt(0);
            for (long key : sortKeys) {
                bufferWithSpace().putChar(mark(key));
            }
            for (long key : sortKeys) {
                bufferWithSpace().putInt(withParity((int) key & MAX_ROWS - 1));
            }
            flush();
            byte[] end = summaryBytes();
            file.write(end, 0, end.length);
            file.sync();
        }

        private byte[] summaryBytes() {
            byte[] pieces = summary.pieces.toByteArray();
            byte[] damaged = summary.damaged.toByteArray();
            int length = 44 + LISTING_BYTES * summary.packs.size() + pieces.length + damaged.length;
            ByteBuffer out = ByteBuffer.allocate(length + 8).putInt(MAGIC).putInt(VERSION);
            out.putLong(summary.incarnation.getMostSignificantBits());
            out.putLong(summary.incarnation.getLeastSignificantBits());
            out.putLong(summary.salt).putInt(summary.packs.size());
            for (Listing one : summary.packs) {
                out.putInt(one.pack).putInt(one.frames).putLong(one.frameBytes);
                out.putLong(one.packBytes).putLong(one.fileBytes).putLong(one.digest);
            }
            out.putInt(pieces.length).put(pieces).putInt(damaged.length).put(damaged);
            return out.putInt(length)
                    .putInt(Checksums.crc32c(out.array(), 0, length))
                    .array();
        }

        private ByteBuffer bufferWithSpace() throws IOException {
            if (buffer.remaining() < ROW_BYTES) {
                flush();
            }
            return buffer;
        }

        private void flush() throws IOException {
            file.write(buffer.array(), 0, buffer.position());
            unsyncedBytes += buffer.position();
            buffer.clear();
            if (unsyncedBytes >= SYNC_INTERVAL_BYTES) {
                file.sync();
                unsyncedBytes = 0;
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
