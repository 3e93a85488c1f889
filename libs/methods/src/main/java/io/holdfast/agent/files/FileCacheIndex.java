package io.holdfast.agent.files;

import com.google.common.collect.Iterables;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.common.TempFileFolder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.zip.CRC32C;

/** Locates a folder's blocks in a {@link FileCache}. The index stays in the file; memory holds one hash of each page. Thread-safe. */
final class FileCacheIndex {
    private static final int ENTRY_BYTES = 16;
    private static final int PAGE_ENTRIES = 64;

    private final ChunkList.Records file;
    private final long entriesOffset;
    private final int count;
    private final long[] firstHashes;

    /** Checks the index that fills this range of the file. */
    FileCacheIndex(ChunkList.Records file, long offset, long bytes) throws IOException {
        this.file = file;
        this.entriesOffset = offset + Integer.BYTES;
        ByteBuffer head = read(offset, Integer.BYTES);
        this.count = head.getInt(0);
        if (count < 0 || 8 + (long) ENTRY_BYTES * count != bytes) {
            throw new IOException("count of the index");
        }
        this.firstHashes = new long[Math.ceilDiv(count, PAGE_ENTRIES)];
        CRC32C crc = new CRC32C();
        crc.update(head);
        for (int page = 0; page < firstHashes.length; page++) {
            ByteBuffer entries = readPage(page);
            firstHashes[page] = entries.getLong(0);
            crc.update(entries);
        }
        if (read(offset + bytes - Integer.BYTES, Integer.BYTES).getInt() != (int) crc.getValue()) {
            throw new IOException("checksum of the index");
        }
    }

    /** The offsets of the blocks with this hash, in the order in which they were written. */
    List<Long> blockOffsets(long hash) throws IOException {
        int found = Arrays.binarySearch(firstHashes, hash);
        int page = Math.max(0, found < 0 ? -found - 2 : found);
        while (page > 0 && firstHashes[page] == hash) {
            page--;
        }
        List<Long> offsets = new ArrayList<>(1);
        for (; page < firstHashes.length && firstHashes[page] <= hash; page++) {
            ByteBuffer entries = readPage(page);
            for (int at = 0; at < entries.limit(); at += ENTRY_BYTES) {
                if (entries.getLong(at) == hash) {
                    offsets.add(entries.getLong(at + Long.BYTES));
                }
            }
        }
        return offsets;
    }

    private ByteBuffer readPage(int page) throws IOException {
        int first = page * PAGE_ENTRIES;
        return read(entriesOffset + (long) ENTRY_BYTES * first, ENTRY_BYTES * Math.min(PAGE_ENTRIES, count - first));
    }

    private ByteBuffer read(long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        file.read(position, bytes, length);
        return ByteBuffer.wrap(bytes);
    }

    /** Gathers an index. Not thread-safe. */
    static final class Builder implements AutoCloseable {
        private final Path scratchFolder;
        private final ScratchFile entries;
        private int count;

        Builder(Path scratchFolder) {
            this.scratchFolder = scratchFolder;
            this.entries = new ScratchFile(new TempFileFolder(scratchFolder));
        }

        void add(long hash, long offset) {
            // Hashes are in signed order, and the sorter's is unsigned.
            add(ByteBuffer.allocate(ENTRY_BYTES)
                    .putLong(hash ^ Long.MIN_VALUE)
                    .putLong(offset)
                    .array());
        }

        private void add(byte[] entry) {
            StoredStrings.append(entries, List.of(entry));
            count = Math.incrementExact(count);
        }

        int count() {
            return count;
        }

        void copyFirst(Builder other, int entries) {
            Iterables.limit(other.addedEntries(), entries).forEach(this::add);
        }

        private StoredStrings addedEntries() {
            return new StoredStrings(entries, 0, entries.size());
        }

        /** Writes the entry count, the sorted entries and a checksum. */
        void writeTo(OutputStream out) throws IOException {
            CRC32C crc = new CRC32C();
            byte[] head = ByteBuffer.allocate(Integer.BYTES).putInt(count).array();
            crc.update(head);
            out.write(head);
            try (ExternalSorter sorter = new ExternalSorter(scratchFolder, ExternalSorter.MEMORY_BYTES)) {
                addedEntries().forEach(sorter::add);
                for (Iterator<byte[]> each = sorter.sorted(); each.hasNext(); ) {
                    byte[] entry = each.next().clone();
                    entry[0] ^= Byte.MIN_VALUE;
                    crc.update(entry);
                    out.write(entry);
                }
            }
            out.write(ByteBuffer.allocate(Integer.BYTES)
                    .putInt((int) crc.getValue())
                    .array());
        }

        @Override
        public void close() {
            entries.close();
        }
    }
}
