package io.holdfast.chunk.folder;

import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The NODE and PIECE frames of each pack once more, without the chunks between them: {@code nodes/0000000001.nodes}. Clients' sessions
 * read these copies. In the pack, a guess that somebody had takes no room between a client's nodes, and the client could time the page
 * cache to measure that (ADR 34).
 *
 * <p>The pack stays the truth. No copy is fsynced, each is checked by its id when it is read, and the pack is read where one is absent
 * or wrong. So nothing here throws: a file that fails is removed, and {@linkplain #make made} again. Thread-safe.
 *
 * <pre>
 * bytes   what; numbers are big-endian
 * 4       where the table begins; 0 while the pack is not sealed, and the table is in the heap
 * 4       n, the number of frames
 * ...     the frames, in the order of the pack
 * 8 n     table, in the same order: 4 offset of the frame in the pack, 4 its offset here
 * </pre>
 */
final class NodeCopies implements Closeable {
    static final String NAME = "nodes";
    static final String SUFFIX = ".nodes";

    private static final int HEAD_BYTES = 8;
    private static final int ENTRY_BYTES = 8;

    /** Entries that are read at once. */
    private static final int PAGE_ENTRIES = 512;

    private final Path folder;
    private final PackHome home;
    private final Consumer<String> news;
    private final PackReaders readers = new PackReaders(this::file);
    private final ReadAround files =
            new ReadAround(readers::read, System::nanoTime, new SecureRandom());
    private final Map<Integer, Growing> growing = new ConcurrentHashMap<>();

    /** Packs that have a file. Guarded by this. */
    private final BitSet present = new BitSet();

    /** Held while the file of a sealed pack is made. */
    private final ReentrantLock making = new ReentrantLock();

    /** The file of a pack that is not sealed. */
    private static final class Growing {
        private final RandomAccessFile file;
        private int[] table = new int[16];
        private int size;
        private int end = HEAD_BYTES;

        Growing(Path path) throws IOException {
            file = new RandomAccessFile(path.toFile(), "rw");
        }

        void add(int offset, byte[] bytes, int from, int length) throws IOException {
            file.seek(end);
            file.write(bytes, from, length);
            synchronized (this) {
                table = 2 * size < table.length ? table : Arrays.copyOf(table, 4 * size);
                table[2 * size] = offset;
                table[2 * size++ + 1] = end;
            }
            end += length;
        }

        synchronized IntBuffer table() {
            return IntBuffer.wrap(table, 0, 2 * size);
        }

        void finish() throws IOException {
            IntBuffer entries = table();
            int count = entries.limit() / 2;
            ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES * count);
            bytes.asIntBuffer().put(entries);
            file.seek(end);
            file.write(bytes.array());
            file.seek(0);
            file.write(ByteBuffer.allocate(HEAD_BYTES).putInt(end).putInt(count).array());
            file.close();
        }
    }

    /** @param news is told of a file that was damaged, or could not be written */
    NodeCopies(Path store, PackHome home, Consumer<String> news) {
        this.folder = store.resolve(NAME);
        this.home = home;
        this.news = news;
        try {
            PackFormat.sequences(folder, SUFFIX).forEach(present::set);
        } catch (IOException e) {
            news.accept("Could not look into " + folder + ": " + e);
        }
    }

    private Path file(int pack) {
        return folder.resolve(PackFormat.name(pack, SUFFIX));
    }

    // ---- writing; one thread at a time for each pack

    /** Begins the file of a pack anew, with those of its frames that are on the disk. */
    void begin(int pack, List<PackIndexFile.Entry> entries) {
        drop(pack);
        try {
            Files.createDirectories(folder);
            growing.put(pack, new Growing(file(pack)));
            note(pack, true);
            readers.reopen(pack);
            for (PackIndexFile.Entry entry : entries) {
                if (entry.kind() != FrameKind.DATA && !entry.damaged()) {
                    copy(pack, entry);
                }
            }
        } catch (IOException e) {
            giveUp(pack, e);
        }
    }

    private void copy(int pack, PackIndexFile.Entry entry) throws IOException {
        if (home.isOnDisk(pack, entry.offset(), entry.frameBytes())) {
            byte[] frame = new byte[entry.frameBytes()];
            try {
                home.read(pack, entry.offset(), frame);
            } catch (IOException e) {
                if (PackHome.isLost(e)) {
                    return; // whoever reads it in the pack tells of that
                }
                throw e;
            }
            add(pack, entry.offset(), frame, 0, frame.length);
        }
    }

    /** Adds the frame that stands at an offset of a pack, behind all that were added. */
    void add(int pack, int offset, byte[] bytes, int from, int length) {
        Growing open = growing.get(pack);
        try {
            if (open != null) {
                open.add(offset, bytes, from, length);
            }
        } catch (IOException e) {
            giveUp(pack, e);
        }
    }

    /** Ends the file of a pack that gets no more frames. */
    void seal(int pack) {
        Growing open = growing.get(pack);
        try {
            if (open != null) {
                open.finish();
                growing.remove(pack, open);
            }
        } catch (IOException e) {
            giveUp(pack, e);
        }
    }

    /**
     * Makes the file of a sealed pack from its index, unless it has one. Does nothing for a pack that is not sealed.
     *
     * @param roomBytes that it may take
     * @return the bytes of its frames; 0 when none was made
     */
    long make(int pack, long roomBytes) {
        if (has(pack)) {
            return 0;
        }
        making.lock();
        try {
            List<PackIndexFile.Entry> entries =
                    PackIndexFile.parse(home.index(pack), home.indexName(pack))
                            .orElseThrow(() -> new IOException("its index is damaged"))
                            .entries();
            long bytes =
                    entries.stream()
                            .filter(entry -> entry.kind() != FrameKind.DATA)
                            .mapToLong(PackIndexFile.Entry::frameBytes)
                            .sum();
            if (has(pack) || bytes > roomBytes) {
                return 0;
            }
            begin(pack, entries);
            seal(pack);
            return bytes;
        } catch (IOException e) {
            return 0; // it has no index yet; a lost one is made by the next opening
        } finally {
            making.unlock();
        }
    }

    /** Makes the file of a sealed pack anew, which has lost frames, or left them to a bucket. */
    void shrink(int pack) {
        making.lock();
        try {
            drop(pack);
            var _ = make(pack, Long.MAX_VALUE);
        } finally {
            making.unlock();
        }
    }

    private void giveUp(int pack, IOException why) {
        drop(pack);
        news.accept(file(pack) + " is made again from its pack: " + why.getMessage());
    }

    private void drop(int pack) {
        Growing open = growing.remove(pack);
        try {
            if (open != null) {
                open.file.close();
            }
            Files.deleteIfExists(file(pack));
            readers.reopen(pack);
        } catch (IOException e) {
            // It is not read any more, and written over when it is made again.
        }
        note(pack, false);
    }

    private synchronized void note(int pack, boolean hasFile) {
        present.set(pack, hasFile);
    }

    private synchronized boolean has(int pack) {
        return present.get(pack);
    }

    // ---- reading

    /** A NODE or PIECE frame, checked by its id; null when its pack has to be read. */
    byte @Nullable [] read(ChunkIndex.Located at) {
        int pack = at.pack();
        if (!has(pack)) {
            return null;
        }
        Growing open = growing.get(pack);
        try {
            int start = start(open != null ? open.table() : entriesAround(at), at.offset());
            if (start < 0 && open == null && home.isOnDisk(pack, at.offset(), at.frameBytes())) {
                throw new EOFException("it does not list " + at.id());
            }
            if (start < 0) {
                return null;
            }
            byte[] frame = read(pack, start, at.frameBytes()).array();
            if (!Frame.id(frame).equals(at.id())) {
                throw new EOFException("it does not have " + at.id() + " whole");
            }
            return frame;
        } catch (IOException e) {
            // While a file is made, a reader may have met the one before.
            if (PackHome.isLost(e) && making.tryLock()) {
                try {
                    giveUp(pack, e);
                } finally {
                    making.unlock();
                }
            }
            return null;
        }
    }

    /** The part of a file's table that would have a frame. */
    private IntBuffer entriesAround(ChunkIndex.Located at) throws IOException {
        ByteBuffer head = read(at.pack(), 0, HEAD_BYTES);
        long table = head.getInt();
        int from = 0;
        int to = head.getInt();
        if (table < HEAD_BYTES || to < 0) {
            throw new EOFException("it was not finished");
        }
        while (to - from > PAGE_ENTRIES) {
            int middle = (from + to) >>> 1;
            if (read(at.pack(), table + (long) ENTRY_BYTES * middle, 4).getInt() <= at.offset()) {
                from = middle;
            } else {
                to = middle;
            }
        }
        return read(at.pack(), table + (long) ENTRY_BYTES * from, ENTRY_BYTES * (to - from))
                .asIntBuffer();
    }

    /** Where these entries have the copy of the frame at an offset of the pack; negative for nowhere. */
    private static int start(IntBuffer entries, int offset) {
        int count = entries.limit() / 2;
        int i = Bisection.first(0, count, k -> entries.get(2 * k) >= offset);
        return i < count && entries.get(2 * i) == offset ? entries.get(2 * i + 1) : -1;
    }

    private ByteBuffer read(int pack, long offset, int length) throws IOException {
        byte[] bytes = new byte[length];
        files.read(pack, offset, bytes);
        return ByteBuffer.wrap(bytes);
    }

    /** Lets go of the files that are open for reading, so that later reads see those that are there now. */
    void refresh() throws IOException {
        readers.reopenAll();
    }

    /** Lets go of all files; those of packs that are not sealed are begun anew by the next opening. */
    @Override
    public void close() throws IOException {
        for (Growing open : growing.values()) {
            open.file.close();
        }
        growing.clear();
        readers.close();
    }
}
