package io.holdfast.chunk.folder;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes once more what a client sends and the store holds, to a file without a name. So the disk has as much to do for
 * what others have as for what is new: whoever sends a large file must not see by the clock that somebody has it.
 *
 * <p>Nothing here may happen sooner or later for what was new. The next file is begun after so many bytes of <em>all</em>
 * that clients send, and the last one is dropped by another thread. A sync of clients' frames is always two fsyncs at once: of
 * this file, and of the pack or one in its place. What fails here is passed over, as nothing depends on it. Thread-safe.
 */
final class Repeated implements Closeable {
    static final long MOST_BYTES = 64L << 20;

    /**
     * What was done since it was made.
     *
     * @param bytes of frames that were written
     * @param files that were begun
     * @param fsyncs that {@link #sync} has made
     * @param inPlaceOfPack those of {@link #syncInPlaceOfPack}
     */
    record Work(long bytes, long files, long fsyncs, long inPlaceOfPack) {}

    /** Of what clients have sent. */
    final RepeatedPlaces places = new RepeatedPlaces();

    private final Path path;
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong fsyncs = new AtomicLong();
    private final AtomicLong inPlaceOfPack = new AtomicLong();
    private volatile @Nullable RandomAccessFile small;
    private @Nullable RandomAccessFile file;
    private CompletableFuture<Boolean> lastFileSynced = CompletableFuture.completedFuture(true);
    private long room;
    private boolean closed;
    private long written;
    private long files;

    /** @param folder of the same file system as the packs */
    Repeated(Path folder) {
        this.path = folder.resolve("repeated" + Disk.TEMPORARY);
    }

    /** Takes each frame that a client has sent, and writes it unless its pack has got it just now. */
    synchronized void sent(byte[] bytes, int offset, int length, boolean isNew) {
        if (closed) {
            return;
        }
        if (length > room) {
            beginFile();
        }
        room -= length;
        if (!isNew) {
            write(bytes, offset, length);
            written += length;
        }
        taken.incrementAndGet();
    }

    private void beginFile() {
        var _ = lastFileSynced.join(); // so the files cannot pile up
        RandomAccessFile last = file;
        if (last != null) {
            CompletableFuture<Boolean> synced = new CompletableFuture<>();
            Thread.ofPlatform().daemon().name("repeated-drop").start(() -> drop(last, synced));
            lastFileSynced = synced;
        }
        file = null;
        room = MOST_BYTES;
        files++;
        try {
            file = Disk.unnamed(path);
            if (small == null) {
                small = Disk.unnamed(path);
            }
        } catch (IOException e) {
            // Each frame stands in its pack.
        }
    }

    private void drop(RandomAccessFile last, CompletableFuture<Boolean> synced) {
        try {
            fsync(last);
        } finally {
            synced.complete(true);
        }
        close(last); // frees its blocks, which takes long
    }

    private synchronized @Nullable RandomAccessFile write(byte[] bytes, int offset, int length) {
        try {
            if (file != null) {
                file.write(bytes, offset, length);
            }
        } catch (IOException e) {
            // As above.
        }
        return file;
    }

    /** How many frames it has taken. Waits for nothing. */
    long taken() {
        return taken.get();
    }

    /** Has the disk take what was written, in another thread; others go on writing meanwhile. The future does not fail. */
    CompletableFuture<Void> sync() {
        return CompletableFuture.runAsync(
                () -> {
                    fsyncs.incrementAndGet();
                    RandomAccessFile open = write(new byte[1], 0, 1);
                    if (open != null) {
                        fsync(open);
                    }
                    var _ = lastFileSynced().join();
                },
                work -> Thread.ofPlatform().daemon().name("repeated-sync").start(work));
    }

    /** Takes as long as the fsync of a pack with one small frame. In a file of its own, which has nothing else to bring to the disk. */
    void syncInPlaceOfPack() {
        inPlaceOfPack.incrementAndGet();
        RandomAccessFile open = small;
        try {
            if (open != null) {
                open.write(0);
                fsync(open);
            }
        } catch (IOException e) {
            // As above.
        }
    }

    private synchronized CompletableFuture<Boolean> lastFileSynced() {
        return lastFileSynced;
    }

    private static void fsync(RandomAccessFile open) {
        try {
            open.getFD().sync();
        } catch (IOException e) {
            // As above; also where it was dropped meanwhile.
        }
    }

    synchronized Work work() {
        return new Work(written, files, fsyncs.get(), inPlaceOfPack.get());
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (file != null) {
            close(file);
            file = null;
        }
        RandomAccessFile open = small;
        if (open != null) {
            close(open);
        }
    }

    private static void close(RandomAccessFile open) {
        try {
            open.close();
        } catch (IOException e) {
            // It has no name, and is gone with the process.
        }
    }
}
