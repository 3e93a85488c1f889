package io.holdfast.agent.files;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;

/**
 * Takes out of the page cache what reading a large file from start to end has brought in, so that a backup leaves the cache as it
 * was. Unlike direct reads, this keeps the kernel's read-ahead. Confined to one thread.
 */
final class DropBehind implements AutoCloseable {
    static final long MIN_FILE_BYTES = 16 << 20;

    /** A window is examined a whole window before it is read, which is beyond the reach of read-ahead. */
    private static final long WINDOW_BYTES = 32 << 20;

    private record Window(long start, BitSet uncachedPages) {}

    private final int fd;
    private final byte[] name;
    private final long size;
    private final Deque<Window> windows = new ArrayDeque<>();
    private long examinedUntil;

    DropBehind(int fd, byte[] name, long size) {
        this.fd = fd;
        this.name = name;
        this.size = size < MIN_FILE_BYTES ? 0 : size;
    }

    void beforeRead(long position) {
        while (!windows.isEmpty() && windows.element().start() + WINDOW_BYTES <= position) {
            drop(windows.remove());
        }
        examinedUntil = Math.max(examinedUntil, position - position % WINDOW_BYTES);
        for (; examinedUntil < Math.min(size, position + WINDOW_BYTES + 1); examinedUntil += WINDOW_BYTES) {
            try {
                long length = Math.min(WINDOW_BYTES, size - examinedUntil);
                windows.add(new Window(examinedUntil, Posix.uncachedPages(fd, examinedUntil, length, name)));
            } catch (Posix.Failure e) {
                // A file that cannot be mapped stays in the cache.
            }
        }
    }

    private void drop(Window window) {
        BitSet pages = window.uncachedPages();
        long pageBytes = Posix.pageBytes();
        for (int from = pages.nextSetBit(0); from >= 0; ) {
            int to = pages.nextClearBit(from);
            Posix.dropFromCache(fd, window.start() + from * pageBytes, (to - from) * pageBytes);
            from = pages.nextSetBit(to);
        }
    }

    @Override
    public void close() {
        windows.forEach(this::drop);
        windows.clear();
    }
}
