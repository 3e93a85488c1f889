package io.holdfast.agent.files;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.holdfast.agent.piece.ChangeTally;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The names and content ids of a backup, kept beside its {@link FileCache}, so that the next backup counts its changes without asking
 * the storage. Only a hint, and so not fsynced: without it, the two manifests are compared. Not thread-safe.
 *
 * <pre>
 * file   = block*  32 piece  u64 offset of the top folder  magic "HFSUMRY1"
 * block  = u32 length  u32 crc32c(offset, entries)  entry*    a folder or a slice of one, after its subfolders
 * entry  = u16 n name  u8 kind  i64 id  i64 size             sorted by name
 *          of a folder or slice: the start of its node's id, and the offset of its block
 * </pre>
 */
final class TreeSummary implements Closeable {
    private static final long MAGIC = 0x48465355_4d525931L;
    private static final int TRAILER_BYTES = ChunkId.BYTES + 16;
    private static final int HEAD_BYTES = 8;
    private static final int ENTRY_BYTES = 19;

    /** Above the largest slice with the longest names. */
    private static final int MAX_BLOCK_BYTES = 64 << 20;

    private static final byte FOLDER = 'd';
    private static final byte SLICE = 'S';

    private final RandomAccessFile file;
    private final ChunkId piece;
    private final long topOffset;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Entry(byte[] name, byte kind, long id, long size) {
        boolean isSame(Entry other) {
            return kind == other.kind && id == other.id && (kind == FOLDER || size == other.size);
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Level(byte[] path, PeekingIterator<Entry> older, PeekingIterator<Entry> newer) {}

    /** @throws IOException if there is none, or it is incomplete */
    TreeSummary(Path path) throws IOException {
        file = new RandomAccessFile(path.toFile(), "r");
        try {
            byte[] bytes = read(file.length() - TRAILER_BYTES, TRAILER_BYTES);
            ByteBuffer trailer = ByteBuffer.wrap(bytes);
            piece = ChunkId.of(bytes, 0, ChunkId.BYTES);
            topOffset = trailer.getLong(ChunkId.BYTES);
            if (trailer.getLong(ChunkId.BYTES + Long.BYTES) != MAGIC) {
                throw new IOException("incomplete, or of another version");
            }
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /** Empty before the first backup, and after a power loss that followed one. */
    static Optional<TreeSummary> openIfIntact(Path path) {
        try {
            return Optional.of(new TreeSummary(path));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** The id of the backup's PIECE frame. */
    ChunkId piece() {
        return piece;
    }

    /**
     * Counts what differs from an older backup with the same key and chunking. Reads only the folders that differ.
     *
     * @throws IOException if one of these is damaged
     */
    void countChangesSince(TreeSummary older, ChangeTally tally) throws IOException {
        try {
            Deque<Level> levels = new ArrayDeque<>();
            levels.push(new Level(new byte[0], older.folder(older.topOffset), folder(topOffset)));
            while (!levels.isEmpty()) {
                Level level = levels.element();
                if (!level.older().hasNext() && !level.newer().hasNext()) {
                    levels.pop();
                } else if (tally.isFull()) {
                    tally.markPartial();
                    return;
                } else {
                    compareNext(older, levels, tally);
                }
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private void compareNext(TreeSummary older, Deque<Level> levels, ChangeTally tally) {
        Level level = levels.element();
        int order = level.older().hasNext() && level.newer().hasNext()
                ? Arrays.compareUnsigned(
                        level.older().peek().name(), level.newer().peek().name())
                : level.older().hasNext() ? -1 : 1;
        Entry before = order <= 0 ? level.older().next() : null;
        Entry after = order >= 0 ? level.newer().next() : null;
        if (before != null && after != null && before.isSame(after)) {
            return;
        }
        byte[] path = PathBytes.join(
                level.path(),
                Objects.requireNonNull(after == null ? before : after).name());
        Entry oldFile = before == null || before.kind() == FOLDER ? null : before;
        Entry newFile = after == null || after.kind() == FOLDER ? null : after;
        if (oldFile != null && newFile != null) {
            tally.countChanged(path);
            return;
        }
        if (oldFile != null) {
            tally.countRemoved(oldFile.id());
        } else if (newFile != null) {
            tally.countAdded(path, newFile.id());
        }
        levels.push(new Level(path, older.children(before), children(after)));
    }

    private PeekingIterator<Entry> children(@Nullable Entry entry) {
        return entry != null && entry.kind() == FOLDER
                ? folder(entry.size())
                : Iterators.peekingIterator(Collections.emptyIterator());
    }

    /** A folder's entries. Those of a large one are read slice by slice. */
    private PeekingIterator<Entry> folder(long offset) {
        PeekingIterator<Entry> entries = Iterators.peekingIterator(block(offset));
        return entries.hasNext() && entries.peek().kind() == SLICE
                ? Iterators.peekingIterator(
                        Iterators.concat(Iterators.transform(entries, slice -> block(slice.size()))))
                : entries;
    }

    private Iterator<Entry> block(long offset) {
        ByteBuffer entries = readBlock(offset);
        return new AbstractIterator<>() {
            @Override
            protected @Nullable Entry computeNext() {
                if (!entries.hasRemaining()) {
                    return endOfData();
                }
                byte[] name = new byte[entries.getChar()];
                entries.get(name);
                return new Entry(name, entries.get(), entries.getLong(), entries.getLong());
            }
        };
    }

    private ByteBuffer readBlock(long offset) {
        try {
            ByteBuffer head = ByteBuffer.wrap(read(offset, HEAD_BYTES));
            byte[] entries = read(offset + HEAD_BYTES, head.getInt());
            if (checksum(entries, offset) != head.getInt()) {
                throw new IOException("damaged (checksum)");
            }
            return ByteBuffer.wrap(entries);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] read(long offset, int length) throws IOException {
        if (offset < 0 || length < 0 || length > MAX_BLOCK_BYTES || offset + length > file.length()) {
            throw new IOException("damaged (length)");
        }
        byte[] bytes = new byte[length];
        file.seek(offset);
        file.readFully(bytes);
        return bytes;
    }

    /** Covers the offset too, so that neither zeros nor another block pass for a folder. */
    private static int checksum(byte[] entries, long offset) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(offset).array());
        crc.update(entries);
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /** Writes a new summary beside the current one, which {@link #commit} replaces. Thread-safe. */
    static final class Writer implements Closeable {
        private final Path path;
        private final Path temporary;
        private final OutputStream out;
        private long position;
        private long lastOffset = -1;

        /** Thrown only by {@link #commit}, because a backup does not need its summary. */
        private @Nullable IOException failure;

        Writer(Path path) throws IOException {
            this.path = path;
            this.temporary = path.resolveSibling(path.getFileName() + ".new");
            this.out = new BufferedOutputStream(new FileOutputStream(temporary.toFile()), 1 << 16);
        }

        /**
         * Adds a folder or a slice, and returns its offset. The top folder comes last.
         *
         * @param sliced whether the entries stand for the folder's slices
         * @param offsetOf gives what this method returned for a subfolder's node
         */
        long add(List<ManifestEntry> sorted, boolean sliced, ToLongFunction<ChunkId> offsetOf) {
            int length = 0;
            for (ManifestEntry entry : sorted) {
                length += ENTRY_BYTES + entry.name().length;
            }
            ByteBuffer entries = ByteBuffer.allocate(length);
            for (ManifestEntry entry : sorted) {
                entries.putChar((char) entry.name().length).put(entry.name());
                if (entry.subtree().isPresent()) {
                    ChunkId node = entry.subtree().get().id();
                    entries.put(sliced ? SLICE : FOLDER).putLong(node.prefix()).putLong(offsetOf.applyAsLong(node));
                } else {
                    entries.put(kindOf(entry.type())).putLong(entry.contentId()).putLong(entry.size());
                }
            }
            return append(entries.array());
        }

        private static byte kindOf(ManifestEntry.Type type) {
            return switch (type) {
                case DIRECTORY -> FOLDER;
                case FILE -> 'f';
                case SYMLINK -> 'l';
                case FIFO -> 'p';
                case SOCKET -> 's';
                case CHARACTER_DEVICE -> 'c';
                case BLOCK_DEVICE -> 'b';
            };
        }

        private synchronized long append(byte[] entries) {
            lastOffset = position;
            try {
                if (failure == null) {
                    out.write(ByteBuffer.allocate(HEAD_BYTES)
                            .putInt(entries.length)
                            .putInt(checksum(entries, position))
                            .array());
                    out.write(entries);
                }
            } catch (IOException e) {
                failure = e;
            }
            position += HEAD_BYTES + entries.length;
            return lastOffset;
        }

        /** Whether the source was a single file. */
        synchronized boolean isEmpty() {
            return lastOffset < 0;
        }

        /** @param piece the id of the committed PIECE frame */
        synchronized void commit(ChunkId piece) throws IOException {
            if (failure != null) {
                throw failure;
            }
            out.write(ByteBuffer.allocate(TRAILER_BYTES)
                    .put(piece.bytes())
                    .putLong(lastOffset)
                    .putLong(MAGIC)
                    .array());
            out.close();
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
        }

        /** Drops what was written, unless it was committed. */
        @Override
        public synchronized void close() throws IOException {
            try {
                out.close();
            } catch (IOException e) {
                // A full disk: the bytes are not needed.
            }
            Files.deleteIfExists(temporary);
        }
    }
}
