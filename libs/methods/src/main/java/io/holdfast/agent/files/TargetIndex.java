package io.holdfast.agent.files;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.DurableFile;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files of a warm copy as its last update left them, so that they can be compared with a backup without being read. Any
 * write changes a file's ctime, so an outdated index only knows fewer files. An index can also be a plain set of keys. Not
 * thread-safe.
 */
final class TargetIndex implements AutoCloseable {
    static final TargetIndex EMPTY = new TargetIndex(null, null);

    private static final HashFunction HASH = Hashing.sipHash24();

    /** About 260,000 files. */
    private static final int MAX_MEMORY_BYTES = 8 << 20;

    private final @Nullable RandomAccessFile file;
    private final @Nullable FileCacheIndex index;

    private TargetIndex(@Nullable RandomAccessFile file, @Nullable FileCacheIndex index) {
        this.file = file;
        this.index = index;
    }

    /** A missing or damaged index is empty. */
    static TargetIndex open(Path path) throws IOException {
        if (!Files.exists(path)) {
            return EMPTY;
        }
        RandomAccessFile file = new RandomAccessFile(path.toFile(), "r");
        try {
            return new TargetIndex(file, new FileCacheIndex(records(file), 0, file.length()));
        } catch (IOException e) {
            file.close();
            return EMPTY;
        }
    }

    /** Reading a page for each lookup is a quarter of an update's work, so a small index is held in memory. */
    private static ChunkList.Records records(RandomAccessFile file) throws IOException {
        if (file.length() < Long.BYTES || file.length() > MAX_MEMORY_BYTES) {
            return (position, bytes, length) -> {
                file.seek(position);
                file.readFully(bytes, 0, length);
            };
        }
        byte[] whole = new byte[(int) file.length()];
        file.readFully(whole);
        return (position, bytes, length) -> System.arraycopy(whole, (int) position, bytes, 0, length);
    }

    boolean isEmpty() {
        return index == null;
    }

    /** Whether the file is listed, ignoring its ctime, which an update itself changes through hard links. */
    boolean has(byte[] path, FileScanner.Stat stat) throws IOException {
        return !values(path, stat).isEmpty();
    }

    /** Whether nothing about the file has changed since it was listed. */
    boolean isUntouched(byte[] path, FileScanner.Stat stat) throws IOException {
        return values(path, stat).contains(stat.ctimeNanos());
    }

    /** Whether the file is untouched, and was restored from an equal entry. */
    boolean matches(byte[] path, FileScanner.Stat stat, ManifestEntry entry) throws IOException {
        return values(path, stat).contains(entryHash(stat, entry));
    }

    private List<Long> values(byte[] path, FileScanner.Stat stat) throws IOException {
        return index == null ? List.of() : index.blockOffsets(key(path, stat));
    }

    private static long key(byte[] path, FileScanner.Stat stat) {
        return HASH.newHasher()
                .putLong(stat.inode())
                .putLong(stat.mtimeNanos())
                .putLong(stat.size())
                .putInt(stat.mode())
                .putInt(stat.uid())
                .putInt(stat.gid())
                .putBytes(path)
                .hash()
                .asLong();
    }

    private static long entryHash(FileScanner.Stat stat, ManifestEntry entry) {
        FileAttributes attributes = entry.attributes();
        Hasher hasher = HASH.newHasher()
                .putLong(stat.ctimeNanos())
                .putLong(entry.contentId())
                .putInt(attributes.mode())
                .putInt(attributes.uid())
                .putInt(attributes.gid())
                .putInt(attributes.flags())
                .putString(attributes.user() + "\0" + attributes.group(), StandardCharsets.UTF_8);
        attributes
                .xattrs()
                .forEach((name, value) -> hasher.putString("\0" + name, StandardCharsets.UTF_8)
                        .putInt(value.length)
                        .putBytes(value));
        return hasher.hash().asLong();
    }

    /** Whether {@link Builder#add(long)} was given this key. Thread-safe. */
    synchronized boolean contains(long key) throws IOException {
        return index != null && !index.blockOffsets(key).isEmpty();
    }

    static long pathKey(byte[] path) {
        return HASH.hashBytes(path).asLong();
    }

    /** The key of one version of a file, which is the same for the file and for a backup's entry of it. */
    static long versionKey(byte[] path, FileScanner.Stat stat) throws IOException {
        return versionKey(path, stat.type(), stat.size(), stat.modified());
    }

    static long versionKey(byte[] path, ManifestEntry entry) {
        return versionKey(path, entry.type(), entry.size(), entry.attributes().modified());
    }

    private static long versionKey(byte[] path, ManifestEntry.Type type, long size, Timestamp modified) {
        return HASH.newHasher()
                .putLong(type == ManifestEntry.Type.FILE ? size : -1)
                .putLong(modified.seconds())
                .putInt(modified.nanos())
                .putBytes(path)
                .hash()
                .asLong();
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }

    /** Gathers an index in a scratch file. */
    static final class Builder implements AutoCloseable {
        private final Path path;
        private final FileCacheIndex.Builder entries;

        Builder(Path path) {
            this.path = path;
            this.entries = new FileCacheIndex.Builder(path.resolveSibling(""));
        }

        void add(byte[] file, FileScanner.Stat stat, ManifestEntry entry) {
            long key = key(file, stat);
            entries.add(key, stat.ctimeNanos());
            entries.add(key, entryHash(stat, entry));
        }

        /** Thread-safe. */
        synchronized void add(long key) {
            entries.add(key, entries.count()); // an index has no two equal entries
        }

        /** Replaces the index durably. */
        void commit() throws IOException {
            Path temporary = path.resolveSibling(path.getFileName() + ".tmp");
            try (FileOutputStream file = new FileOutputStream(temporary.toFile());
                    OutputStream out = new BufferedOutputStream(file)) {
                entries.writeTo(out);
                out.flush();
                file.getFD().sync();
            }
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(path);
        }

        @Override
        public void close() {
            entries.close();
        }
    }
}
