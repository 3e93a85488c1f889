package io.holdfast.drill.tree;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Reads what {@code chattr} sets: immutable, append-only, no dump, no access times, no copy on write,
 * synchronous. The JDK knows no such flags, so this calls the C library. Linux. Thread-safe.
 */
final class ChattrFlagReader {
    private static final int COMPARED_FLAGS_MASK = 0x8 | 0x10 | 0x20 | 0x40 | 0x80 | 0x10000 | 0x800000;
    private static final long FS_IOC_GETFLAGS = 0x80086601L;
    private static final int NONBLOCK_CLOEXEC = 04000 | 02000000;

    private static final MethodHandle OPEN = variadicHandle(
            "open",
            2,
            FunctionDescriptor.of(
                    ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    private static final MethodHandle IOCTL = variadicHandle(
            "ioctl",
            2,
            FunctionDescriptor.of(
                    ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG, ValueLayout.ADDRESS));
    private static final MethodHandle CLOSE =
            variadicHandle("close", 1, FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

    private ChattrFlagReader() {}

    @SuppressWarnings("restricted") // the C library has no safer API
    private static MethodHandle variadicHandle(String name, int firstVariadicArg, FunctionDescriptor descriptor) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name), descriptor, Linker.Option.firstVariadicArg(firstVariadicArg));
    }

    /**
     * The flags of a file or folder; 0 where the file system has none.
     *
     * @param path bytes of an absolute path, without a final zero
     * @throws IOException when it cannot be opened
     */
    static int read(byte[] path) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment file = arena.allocate(path.length + 1L);
            MemorySegment.copy(path, 0, file, ValueLayout.JAVA_BYTE, 0, path.length);
            int fd = (int) OPEN.invokeExact(file, NONBLOCK_CLOEXEC, 0);
            if (fd < 0) {
                throw new IOException("cannot be opened");
            }
            MemorySegment flags = arena.allocate(ValueLayout.JAVA_LONG);
            int result = (int) IOCTL.invokeExact(fd, FS_IOC_GETFLAGS, flags);
            var _ = (int) CLOSE.invokeExact(fd);
            return result < 0 ? 0 : flags.get(ValueLayout.JAVA_INT, 0) & COMPARED_FLAGS_MASK;
        } catch (IOException e) {
            throw e;
        } catch (Throwable impossible) {
            throw new IllegalStateException("call into the C library", impossible);
        }
    }
}
