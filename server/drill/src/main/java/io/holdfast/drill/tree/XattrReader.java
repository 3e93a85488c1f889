package io.holdfast.drill.tree;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads every extended attribute of a path, of all name spaces ({@code user}, {@code security},
 * {@code system}, and {@code trusted} for root), without following a symbolic link. The JDK's own
 * view shows {@code user} only, so this calls the C library. Linux. Stateless and thread-safe.
 */
final class XattrReader {
    private static final int ERANGE = 34;
    private static final int ENODATA = 61;
    private static final int EOPNOTSUPP = 95;

    private static final StructLayout CALL_STATE_LAYOUT = Linker.Option.captureStateLayout();
    private static final VarHandle ERRNO = CALL_STATE_LAYOUT.varHandle(MemoryLayout.PathElement.groupElement("errno"));
    private static final MethodHandle LLISTXATTR = downcallHandle(
            "llistxattr",
            FunctionDescriptor.of(
                    ValueLayout.JAVA_LONG, ValueLayout.ADDRESS, ValueLayout.ADDRESS, ValueLayout.JAVA_LONG));
    private static final MethodHandle LGETXATTR = downcallHandle(
            "lgetxattr",
            FunctionDescriptor.of(
                    ValueLayout.JAVA_LONG,
                    ValueLayout.ADDRESS,
                    ValueLayout.ADDRESS,
                    ValueLayout.ADDRESS,
                    ValueLayout.JAVA_LONG));

    private XattrReader() {}

    @SuppressWarnings("restricted") // the C library has no safer API
    private static MethodHandle downcallHandle(String name, FunctionDescriptor descriptor) {
        Linker linker = Linker.nativeLinker();
        SymbolLookup libc = linker.defaultLookup();
        return linker.downcallHandle(libc.findOrThrow(name), descriptor, Linker.Option.captureCallState("errno"));
    }

    /**
     * The attributes of a path, sorted by name; empty where the file system knows none.
     *
     * @param path bytes of an absolute path, without a final zero
     * @throws IOException when they cannot be listed or read
     */
    static SortedMap<String, byte[]> read(byte[] path) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(CALL_STATE_LAYOUT);
            MemorySegment file = arena.allocate(path.length + 1L);
            MemorySegment.copy(path, 0, file, ValueLayout.JAVA_BYTE, 0, path.length);
            byte[] names = readWithGrowingBuffer(arena, state, file, MemorySegment.NULL);
            if (names.length == 0) {
                return Collections.emptySortedMap();
            }
            SortedMap<String, byte[]> found = new TreeMap<>();
            int start = 0;
            for (int i = 0; i < names.length; i++) {
                if (names[i] == 0) {
                    // One char per byte, since names need not be valid text.
                    String name = new String(names, start, i - start, StandardCharsets.ISO_8859_1);
                    start = i + 1;
                    MemorySegment key = arena.allocateFrom(name, StandardCharsets.ISO_8859_1);
                    found.put(name, readWithGrowingBuffer(arena, state, file, key));
                }
            }
            return Collections.unmodifiableSortedMap(found);
        }
    }

    /** Reads an attribute's value, or the list of names if {@code name} is NULL, enlarging the buffer as needed. */
    private static byte[] readWithGrowingBuffer(
            Arena arena, MemorySegment state, MemorySegment file, MemorySegment name) throws IOException {
        boolean list = name.equals(MemorySegment.NULL);
        for (long size = 512; size <= 1 << 20; size *= 4) {
            MemorySegment buffer = arena.allocate(size);
            long length;
            try {
                length = list
                        ? (long) LLISTXATTR.invokeExact(state, file, buffer, size)
                        : (long) LGETXATTR.invokeExact(state, file, name, buffer, size);
            } catch (Throwable impossible) {
                throw new IllegalStateException("call into the C library", impossible);
            }
            if (length >= 0) {
                return buffer.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE);
            }
            int errno = (int) ERRNO.get(state, 0L);
            if (errno == EOPNOTSUPP || errno == ENODATA) {
                return new byte[0];
            }
            if (errno != ERANGE) {
                throw new IOException("extended attributes: errno " + errno);
            }
        }
        throw new IOException("extended attributes larger than 1 MiB");
    }
}
