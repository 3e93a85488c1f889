package io.holdfast.agent.files;

import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.HeapGuard;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry.Hole;
import io.holdfast.chunk.Reference;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.Chunking;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Caches each file's size, times, inode and chunks from a source's last committed backup, so unchanged files are not read again.
 * Only a hint: the storage verifies every piece. It contains chunk keys, so only the agent may read it.
 *
 * <p>A cache belongs to one {@link Key}. A file of another key, of another version, or damaged, is
 * ignored as a whole; a damaged block makes its folder's files be read again. The index and long lists of
 * chunks stay in the file.
 *
 * <pre>
 * file    = magic "HFCACHE7"  u32 length  key bytes  u32 crc32c(key bytes)
 *           (list | block)*   u32 count (u64 hash, u64 offset)*  u32 crc32c(index)
 *                     32 piece  u64 index offset  magic
 * block   = u32 length  u32 crc32c(payload)  payload
 * payload = u32 n path  u32 count  file*
 * file    = u16 n name  i64 size mtime ctime inode digest  u32 flags  place  u32 n hole  u32 n chunk
 *           for more than 4 chunks, since "HFCACHE7": u32 n  u64 offset of their list  u32 crc32c(list)
 *           the top bit of flags: the file has no extended attributes
 *           before "HFCACHE5": a device number for the digest, and that bit overlooked some ACLs; both are ignored
 * place   = u16 offset total, of a file in a {@link SmallFileBundler}; else zeros. "HFCACHE3" is the same without it
 * list    = chunk*
 * hole    = i64 offset length
 * chunk   = 32 id  32 content key  16 fingerprint  u32 length (0: unknown; not there before "HFCACHE6")
 * </pre>
 *
 * <p>The file without a name stands for the folder itself: its chunks are the folder's manifest nodes.
 *
 * <p>Reading is thread-safe; a {@link Writer} too.
 */
public final class FileCache implements Closeable {
    /** Folders with longer paths are not cached, so their files are read in every backup. */
    static final int MAX_PATH_BYTES = 16 << 10;

    /** The name of the entry that lists a folder's own manifest nodes. */
    static final Name NODES_ENTRY = new Name(new byte[0]);

    private static final long MAGIC = 0x48464341_43484537L; // HFCACHE7
    private static final long MAGIC_WITH_LENGTHS = MAGIC - 1;
    private static final long MAGIC_WITH_DIGESTS = MAGIC - 2;
    private static final long MAGIC_WITHOUT_BUNDLES = MAGIC - 4;

    /** Linux reserves this inode flag for user space; older readers ignore it. */
    private static final int NO_XATTRS_FLAG = 1 << 31;

    private static final int ENTRIES_PER_BLOCK = 4096;
    private static final int TARGET_BLOCK_BYTES = 2 << 20;
    private static final int MAX_BLOCK_BYTES = 64 << 20;

    /** The size of a chunk list's offset and checksum. */
    private static final int LIST_POINTER_BYTES = 12;

    /** The size of a file entry without its name, holes and chunks. */
    private static final int FILE_ENTRY_BYTES = 58;

    private static final int TRAILER_BYTES = ChunkId.BYTES + 16;

    /** Reads up to this size skip the file length and heap checks. */
    private static final int SMALL_READ_BYTES = 1 << 16;

    private static final int MAX_KEY_BYTES = 1 << 16;

    private final FileChannel file;
    private final FileCacheIndex index;
    private final ChunkId piece;
    private final long magic;

    private FileCache(FileChannel file, FileCacheIndex index, ChunkId piece, long magic) {
        this.magic = magic;
        this.file = file;
        this.index = index;
        this.piece = piece;
    }

    /** Returns the id of the PIECE frame that references all chunks in this cache. */
    public ChunkId piece() {
        return piece;
    }

    /**
     * The settings that must match for a cache to be reused.
     *
     * @param domain dedup domain
     * @param keyEpoch which secret of the client made the fingerprints
     * @param source absolute path of the source, as bytes
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Key(UUID domain, int keyEpoch, Chunking chunking, byte[] source) {
        private byte[] encoded() {
            ByteBuffer bytes = ByteBuffer.allocate(36 + source.length);
            bytes.putLong(domain.getMostSignificantBits());
            bytes.putLong(domain.getLeastSignificantBits());
            bytes.putInt(keyEpoch);
            bytes.putInt(chunking.minBytes()).putInt(chunking.averageBytes());
            bytes.putInt(chunking.maxBytes()).putInt(chunking.normalization());
            return bytes.put(source).array();
        }
    }

    /**
     * One file as it was when it was read. Times in nanoseconds since 1970.
     *
     * @param digest as in its manifest entry
     * @param noXattrs whether it is known to have no extended attributes; adding one changes its ctime
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record CachedFile(
            byte[] name,
            long size,
            long mtimeNanos,
            long ctimeNanos,
            long inode,
            long digest,
            int flags,
            boolean noXattrs,
            List<Hole> holes,
            List<KnownChunk> content,
            SmallFileBundler.Place place) {
        public CachedFile {
            holes = List.copyOf(holes);
            content = ChunkList.copyOf(content);
        }

        /** A folder's own entry. */
        static CachedFile ofNodes(List<KnownChunk> nodes) {
            return new CachedFile(
                    NODES_ENTRY.bytes(), 0, 0, 0, 0, 0, 0, false, List.of(), nodes, SmallFileBundler.Place.NONE);
        }

        /** Whether a file with these attributes is unchanged. The device number is ignored, because a remount may change it. */
        public boolean isUnchanged(long size, long mtimeNanos, long ctimeNanos, long inode) {
            return this.size == size
                    && this.mtimeNanos == mtimeNanos
                    && this.ctimeNanos == ctimeNanos
                    && this.inode == inode;
        }
    }

    /** Indexes an entry's chunks by fingerprint, except lost ones. For short lists only. */
    static Map<ByteBuffer, Reference> byFingerprint(@Nullable CachedFile before, Set<ChunkId> lostChunks) {
        if (before == null) {
            return Map.of();
        }
        Map<ByteBuffer, Reference> chunks = new HashMap<>();
        for (KnownChunk chunk : before.content()) {
            if (!lostChunks.contains(chunk.reference().id())) {
                chunks.put(chunk.fingerprint(), chunk.reference());
            }
        }
        return Collections.unmodifiableMap(chunks);
    }

    /** Why a cache file is not used. The message names the file and the reason. */
    public static final class Unusable extends IOException {
        private static final long serialVersionUID = 1;

        Unusable(Path file, String reason) {
            super("file cache " + file + " ignored: " + reason);
        }
    }

    /**
     * Opens the cache of a source.
     *
     * @throws NoSuchFileException if there is none yet
     * @throws Unusable if it is damaged or has another key
     */
    public static FileCache open(Path path, Key key) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        try {
            return read(path, file, key);
        } catch (IOException | RuntimeException e) {
            file.close();
            if (e instanceof Unusable unusable) {
                throw unusable;
            }
            throw new Unusable(path, "damaged (" + ErrorText.of(e) + ")");
        }
    }

    private static FileCache read(Path path, FileChannel file, Key key) throws IOException {
        ByteBuffer head = readBuffer(file, 0, 12);
        long magic = head.getLong();
        if (magic > MAGIC || magic < MAGIC_WITHOUT_BUNDLES) {
            throw new Unusable(path, "not a file cache of this version");
        }
        int keyBytes = head.getInt();
        if (keyBytes < 0 || keyBytes > MAX_KEY_BYTES) {
            throw new Unusable(path, "damaged (length of the key)");
        }
        ByteBuffer keyPart = readBuffer(file, 12, keyBytes + 4);
        byte[] stored = new byte[keyBytes];
        keyPart.get(stored);
        if (keyPart.getInt() != crc(stored)) {
            throw new Unusable(path, "damaged (checksum of the key)");
        }
        if (!Arrays.equals(stored, key.encoded())) {
            throw new Unusable(path, "it belongs to another key, chunking or source");
        }
        long size = file.size();
        byte[] end = read(file, size - TRAILER_BYTES, TRAILER_BYTES);
        ByteBuffer tail = ByteBuffer.wrap(end, ChunkId.BYTES, 16);
        long indexOffset = tail.getLong();
        if (tail.getLong() != magic || indexOffset < 0 || indexOffset > size - TRAILER_BYTES - 8) {
            throw new Unusable(path, "damaged (end of the file)");
        }
        FileCacheIndex index = new FileCacheIndex(records(file), indexOffset, size - TRAILER_BYTES - indexOffset);
        return new FileCache(file, index, ChunkId.of(end, 0, ChunkId.BYTES), magic);
    }

    /**
     * Returns a folder's cached files; empty if it is not cached. Their chunk lists are readable until the cache is closed.
     *
     * @param folder path below the source; empty for the source itself
     * @throws IOException if its block is damaged; treat the folder as not cached
     */
    public Map<Name, CachedFile> readFolder(byte[] folder) throws IOException {
        List<Long> blocks = index.blockOffsets(hash(folder));
        if (blocks.isEmpty()) {
            return new HashMap<>();
        }
        Map<Name, CachedFile> found = new HashMap<>();
        try {
            for (long offset : blocks) {
                readBlock(offset, folder, found);
            }
        } catch (RuntimeException e) {
            throw new IOException("damaged block of the file cache: " + e.getMessage(), e);
        }
        return found;
    }

    /** Whether the heap can spare these bytes and still keep a tenth free for reading files. */
    private static boolean hasSpareHeap(long bytes) {
        long enough = bytes + Runtime.getRuntime().maxMemory() / 10;
        return bytes < SMALL_READ_BYTES || HeapGuard.HEAP.spare(enough) >= enough;
    }

    /** A file name as a key of a map. */
    @SuppressWarnings("ArrayRecordComponent")
    public record Name(byte[] bytes) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Name name && Arrays.equals(bytes, name.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }
    }

    private void readBlock(long offset, byte[] folder, Map<Name, CachedFile> into) throws IOException {
        ByteBuffer head = readBuffer(file, offset, 8);
        int length = head.getInt();
        int crc = head.getInt();
        if (length < 8 || length > MAX_BLOCK_BYTES) {
            throw new IOException("damaged block of the file cache (length)");
        }
        // The raw block, plus twice that once decoded. Hard links that shared a list get one each.
        if (!hasSpareHeap(3L * length)) {
            throw new IOException("no memory for more of the file cache");
        }
        byte[] bytes = read(file, offset + 8, length);
        ByteBuffer payload = ByteBuffer.wrap(bytes);
        if (crc(bytes) != crc) {
            throw new IOException("damaged block of the file cache (checksum)");
        }
        byte[] path = bytes(payload, payload.getInt());
        if (!Arrays.equals(path, folder)) {
            return; // another folder with the same hash
        }
        int count = payload.getInt();
        for (int i = 0; i < count; i++) {
            byte[] name = bytes(payload, payload.getShort() & 0xffff);
            long size = payload.getLong();
            long mtime = payload.getLong();
            long ctime = payload.getLong();
            long inode = payload.getLong();
            long digest = payload.getLong();
            int flags = payload.getInt();
            SmallFileBundler.Place place = magic != MAGIC_WITHOUT_BUNDLES
                    ? new SmallFileBundler.Place(payload.getChar(), payload.getChar())
                    : SmallFileBundler.Place.NONE;
            int holeCount = payload.getInt();
            if (holeCount < 0 || holeCount > payload.remaining() / 16) {
                throw new IOException("damaged block of the file cache (holes)");
            }
            List<Hole> holes = new ArrayList<>(holeCount);
            for (int k = 0; k < holeCount; k++) {
                holes.add(new Hole(payload.getLong(), payload.getLong()));
            }
            List<KnownChunk> content = readChunks(payload);
            into.put(
                    new Name(name),
                    new CachedFile(
                            name,
                            size,
                            mtime,
                            ctime,
                            inode,
                            magic >= MAGIC_WITH_DIGESTS ? digest : 0,
                            flags & ~NO_XATTRS_FLAG,
                            magic >= MAGIC_WITH_DIGESTS && (flags & NO_XATTRS_FLAG) != 0,
                            holes,
                            content,
                            place));
        }
    }

    private List<KnownChunk> readChunks(ByteBuffer payload) throws IOException {
        int count = payload.getInt();
        if (magic == MAGIC && count > ChunkList.FEW) {
            return openChunkList(count, payload.getLong(), payload.getInt());
        }
        if (count < 0 || count > payload.remaining() / (ChunkList.RECORD_BYTES - Integer.BYTES)) {
            throw new IOException("damaged block of the file cache (chunks)");
        }
        List<KnownChunk> content = new ArrayList<>(count);
        for (int k = 0; k < count; k++) {
            content.add(ChunkList.decode(payload, magic >= MAGIC_WITH_LENGTHS));
        }
        return content;
    }

    /** Verifies the whole list up front: by the time it is used, it is too late to read the file instead. */
    private ChunkList openChunkList(int count, long offset, int checksum) throws IOException {
        CRC32C crc = new CRC32C();
        long end = offset + (long) ChunkList.RECORD_BYTES * count;
        for (long at = offset; at < end; at += SMALL_READ_BYTES) {
            crc.update(read(file, at, (int) Math.min(SMALL_READ_BYTES, end - at)));
        }
        if ((int) crc.getValue() != checksum) {
            throw new IOException("damaged list of the file cache (checksum)");
        }
        return new ChunkList(records(file), offset, count);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private static byte[] bytes(ByteBuffer from, int length) {
        if (length < 0 || length > from.remaining()) {
            throw new IllegalArgumentException("length " + length);
        }
        byte[] bytes = new byte[length];
        from.get(bytes);
        return bytes;
    }

    private static ByteBuffer readBuffer(FileChannel file, long offset, int length) throws IOException {
        return ByteBuffer.wrap(read(file, offset, length));
    }

    private static byte[] read(FileChannel file, long offset, int length) throws IOException {
        if (offset < 0 || length < 0 || length > SMALL_READ_BYTES && offset + length > file.size()) {
            throw new IOException("the file is too short");
        }
        byte[] bytes = new byte[length];
        records(file).read(offset, bytes, length);
        return bytes;
    }

    private static ChunkList.Records records(FileChannel file) {
        return (position, into, length) -> {
            ByteBuffer buffer = ByteBuffer.wrap(into, 0, length);
            while (buffer.hasRemaining()) {
                if (file.read(buffer, position + buffer.position()) < 0) {
                    throw new IOException("the file is too short");
                }
            }
        };
    }

    private static int crc(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static long hash(byte[] bytes) {
        long hash = 0xcbf29ce484222325L; // FNV-1a, then the finalizer of SplitMix64
        for (byte b : bytes) {
            hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
        }
        hash = (hash ^ hash >>> 30) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ hash >>> 27) * 0x94d049bb133111ebL;
        return hash ^ hash >>> 31;
    }

    /** Writes a new cache beside the current one, which {@link #commit} replaces. */
    public static final class Writer implements Closeable {
        private final Path path;
        private final Path temporary;
        private final FileChannel file;
        private final OutputStream out;
        private final FileCacheIndex.Builder index;
        private long position;

        /** Opens {@code path.new}, which is replaced when it exists. */
        public Writer(Path path, Key key) throws IOException {
            this(path);
            byte[] keyBytes = key.encoded();
            write(ByteBuffer.allocate(16 + keyBytes.length)
                    .putLong(MAGIC)
                    .putInt(keyBytes.length)
                    .put(keyBytes)
                    .putInt(crc(keyBytes))
                    .array());
        }

        private Writer(Path path) throws IOException {
            this.path = path;
            this.temporary = path.resolveSibling(path.getFileName() + ".new");
            this.file = FileChannel.open(
                    temporary,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE);
            this.out = new BufferedOutputStream(Channels.newOutputStream(file), 1 << 16);
            this.index = new FileCacheIndex.Builder(path.toAbsolutePath().resolveSibling(""));
        }

        /**
         * Adds a folder's files. Skips overlong paths, with which a deep tree's cache could outgrow the tree.
         *
         * @param folder path below the source; empty for the source itself
         */
        public void addFolder(byte[] folder, List<CachedFile> files) throws IOException {
            if (folder.length > MAX_PATH_BYTES) {
                return;
            }
            for (int from = 0; from < files.size(); from += ENTRIES_PER_BLOCK) {
                int to = Math.min(files.size(), from + ENTRIES_PER_BLOCK);
                writeBlock(folder, files.subList(from, to));
            }
        }

        private void writeBlock(byte[] folder, List<CachedFile> files) throws IOException {
            long length = 8L + folder.length;
            for (CachedFile known : files) {
                length += FILE_ENTRY_BYTES
                        + known.name().length
                        + 16L * known.holes().size();
                int chunks = known.content().size();
                length += chunks > ChunkList.FEW ? LIST_POINTER_BYTES : ChunkList.RECORD_BYTES * chunks;
            }
            if (length > TARGET_BLOCK_BYTES && files.size() > 1) {
                writeBlock(folder, files.subList(0, files.size() / 2));
                writeBlock(folder, files.subList(files.size() / 2, files.size()));
                return;
            }
            if (length > MAX_BLOCK_BYTES || !hasSpareHeap(length)) {
                return; // its files are read again next time
            }
            ByteBuffer data = ByteBuffer.allocate((int) length);
            data.putInt(folder.length).put(folder).putInt(files.size());
            for (CachedFile known : files) {
                encode(known, data);
            }
            byte[] payload = data.array();
            synchronized (this) {
                index.add(hash(folder), position);
                write(ByteBuffer.allocate(8)
                        .putInt(payload.length)
                        .putInt(crc(payload))
                        .array());
                write(payload);
            }
        }

        private void encode(CachedFile known, ByteBuffer data) throws IOException {
            data.putShort((short) known.name().length).put(known.name());
            data.putLong(known.size()).putLong(known.mtimeNanos()).putLong(known.ctimeNanos());
            data.putLong(known.inode()).putLong(known.digest());
            data.putInt(known.noXattrs() ? known.flags() | NO_XATTRS_FLAG : known.flags() & ~NO_XATTRS_FLAG);
            data.putChar((char) known.place().offset())
                    .putChar((char) known.place().total());
            data.putInt(known.holes().size());
            for (Hole hole : known.holes()) {
                data.putLong(hole.offset()).putLong(hole.length());
            }
            data.putInt(known.content().size());
            if (known.content().size() > ChunkList.FEW) {
                writeChunkList(known.content(), data);
            } else {
                known.content().forEach(chunk -> ChunkList.encode(chunk, data));
            }
        }

        /** Writes a list, and puts its offset and checksum into a block. */
        private synchronized void writeChunkList(List<KnownChunk> chunks, ByteBuffer block) throws IOException {
            block.putLong(position);
            CRC32C crc = new CRC32C();
            ByteBuffer record = ByteBuffer.allocate(ChunkList.RECORD_BYTES);
            for (KnownChunk chunk : chunks) {
                crc.update(ChunkList.encode(chunk, record.clear()).array());
                write(record.array());
            }
            block.putInt((int) crc.getValue());
        }

        private void write(byte[] bytes) throws IOException {
            out.write(bytes);
            position += bytes.length;
        }

        public synchronized int blockCount() {
            return index.count();
        }

        /**
         * Durably saves the content so far as a separate cache. This writer stays open.
         *
         * @param to replaced if it exists
         * @param piece the part piece that references the chunks
         * @param blocks the block count when the part piece was begun; later blocks are not indexed in the copy
         * @param unfinished the files of incomplete folders, by path
         */
        public synchronized void saveCopy(Path to, ChunkId piece, int blocks, Map<Name, List<CachedFile>> unfinished)
                throws IOException {
            out.flush();
            try (Writer copy = new Writer(to)) {
                try (FileChannel from = FileChannel.open(temporary, StandardOpenOption.READ)) {
                    for (long at = 0; at < position; ) {
                        at += from.transferTo(at, position - at, copy.file);
                    }
                }
                copy.position = position;
                copy.index.copyFirst(index, blocks);
                for (Map.Entry<Name, List<CachedFile>> folder : unfinished.entrySet()) {
                    copy.addFolder(folder.getKey().bytes(), folder.getValue());
                }
                copy.commit(piece);
            }
        }

        /**
         * Makes this the cache of its source, durably.
         *
         * @param piece id of the PIECE frame, which is committed
         */
        public synchronized void commit(ChunkId piece) throws IOException {
            index.writeTo(out);
            out.write(ByteBuffer.allocate(TRAILER_BYTES)
                    .put(piece.bytes())
                    .putLong(position)
                    .putLong(MAGIC)
                    .array());
            out.flush();
            file.force(true);
            file.close();
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(path);
        }

        /** Drops what was written, unless it was committed. */
        @Override
        public void close() {
            index.close();
            try {
                file.close();
                Files.deleteIfExists(temporary);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
