package io.holdfast.chunk.folder;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * A file that is memory-mapped twice, readable by any thread. Kernel read-ahead speeds up scans, but for a single-page lookup it
 * would evict a hundred useful pages.
 *
 * @param sequential for walks
 * @param randomAccess the same bytes, of which the kernel reads only the page that is touched
 */
record MappedFile(Arena arena, MemorySegment sequential, MemorySegment randomAccess) {
    private static final int MADV_RANDOM = 1;
    private static final MethodHandle MADVISE = madvise();

    /** Maps a whole file uninterruptibly, preserving the interrupt status. */
    @SuppressWarnings("MustBeClosedChecker") // the MappedFile closes its arena
    static MappedFile of(Path file) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                Arena arena = Arena.ofShared();
                try (FileChannel channel = FileChannel.open(file)) {
                    long bytes = channel.size();
                    return new MappedFile(
                            arena,
                            channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes, arena),
                            adviseRandom(channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes, arena)));
                } catch (ClosedByInterruptException e) {
                    arena.close();
                    interrupted |= Thread.interrupted();
                } catch (IOException e) {
                    arena.close();
                    throw e;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static MemorySegment adviseRandom(MemorySegment mapping) throws IOException {
        try {
            // Only a hint: a failure merely causes more read-ahead.
            var _ = (int) MADVISE.invokeExact(mapping, mapping.byteSize(), MADV_RANDOM);
            return mapping;
        } catch (Throwable e) {
            throw new IOException("Could not call madvise", e);
        }
    }

    @SuppressWarnings("restricted")
    private static MethodHandle madvise() {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow("madvise"),
                FunctionDescriptor.of(
                        ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT));
    }
}
