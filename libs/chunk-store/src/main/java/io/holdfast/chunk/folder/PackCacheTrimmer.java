package io.holdfast.chunk.folder;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Takes large frames out of the page cache soon after they are durable. They would evict the store's index, and new pages cost the
 * kernel more than the copy into them. Direct writes would keep all senders waiting for the disk, one frame at a time. Thread-safe.
 */
final class PackCacheTrimmer {
    /** Smaller frames include the manifests, which a commit reads again. */
    static final int MIN_FRAME_BYTES = 128 << 10;

    /** The newest bytes stay, since replication reads them next. */
    private static final long KEPT_BYTES = 64 << 20;

    /** A run ends at a multiple of this, so that it cuts none of the kernel's large pages in two. */
    private static final long RUN_BYTES = 8 << 20;

    private record Run(Path pack, long from, long to) {}

    private final Deque<Run> runs = new ArrayDeque<>();
    private long cachedBytes;

    /** @param length where the next write goes */
    PackBackend.Appender watch(Path pack, long length, PackBackend.Appender file) {
        if (!System.getProperty("os.name", "").equals("Linux")) {
            return file;
        }
        return new PackBackend.Appender() {
            private long end = length;

            @Override
            public void write(byte[] bytes, int offset, int count) throws IOException {
                file.write(bytes, offset, count);
                if (count >= MIN_FRAME_BYTES) {
                    add(pack, end, end + count);
                }
                end += count;
            }

            @Override
            public void sync() throws IOException {
                file.sync();
                for (Optional<Run> run = takeOldest(); run.isPresent(); run = takeOldest()) {
                    Kernel.drop(run.get());
                }
            }

            @Override
            public void requireInPlace() throws IOException {
                file.requireInPlace();
            }

            @Override
            public void truncate(long newLength) throws IOException {
                file.truncate(newLength);
                end = newLength;
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }

    private synchronized void add(Path pack, long from, long to) {
        Run last = runs.peekLast();
        long start = from;
        if (last != null && last.pack().equals(pack) && last.to() + PackFormat.RECORD_HEADER_BYTES == from) {
            start = runs.removeLast().from();
            cachedBytes -= last.to() - start;
        }
        cachedBytes += to - start;
        long border = to - to % RUN_BYTES;
        if (start < border && border < to) {
            runs.add(new Run(pack, start, border));
            start = border;
        }
        runs.add(new Run(pack, start, to));
    }

    private synchronized Optional<Run> takeOldest() {
        if (cachedBytes <= KEPT_BYTES) {
            return Optional.empty();
        }
        Run oldest = runs.remove();
        cachedBytes -= oldest.to() - oldest.from();
        return Optional.of(oldest);
    }

    /** Linked on first use. The JDK gives neither a file's descriptor nor this advice. */
    private static final class Kernel {
        private static final int O_CLOEXEC = 02000000;
        private static final int POSIX_FADV_DONTNEED = 4;
        private static final MethodHandle OPEN = link("open", ADDRESS, JAVA_INT);
        private static final MethodHandle CLOSE = link("close", JAVA_INT);
        private static final MethodHandle ADVISE = link("posix_fadvise", JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);

        /** Only a hint: the kernel keeps a page that is not on the disk yet. */
        static void drop(Run run) {
            try (Arena arena = Arena.ofConfined()) {
                int fd = (int) OPEN.invokeExact(arena.allocateFrom(run.pack().toString()), O_CLOEXEC);
                if (fd >= 0) {
                    var _ = (int) ADVISE.invokeExact(fd, run.from(), run.to() - run.from(), POSIX_FADV_DONTNEED);
                    var _ = (int) CLOSE.invokeExact(fd);
                }
            } catch (Throwable e) {
                throw new AssertionError(e);
            }
        }

        @SuppressWarnings("restricted")
        private static MethodHandle link(String name, MemoryLayout... arguments) {
            Linker linker = Linker.nativeLinker();
            return linker.downcallHandle(
                    linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, arguments));
        }
    }
}
