package io.holdfast.agent.files;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SegmentAllocator;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * A thread's reusable native memory for the arguments of system calls. A file takes about eight calls, and to
 * get and free memory for each would cost more than the kernel does. Segments are not zeroed, and are valid until the
 * thread's next {@link #begin}.
 */
final class SyscallBuffer implements SegmentAllocator {
    /** Bytes of a file that one call reads or writes. */
    static final int CONTENT_BYTES = 256 << 10;

    private static final int CAPACITY_BYTES = 8 << 10;
    private static final ThreadLocal<SyscallBuffer> PER_THREAD = ThreadLocal.withInitial(SyscallBuffer::new);

    private final MemorySegment memory = Arena.ofAuto().allocate(CAPACITY_BYTES, 16);
    private final MemorySegment callState = Arena.ofAuto().allocate(Posix.CALL_STATE_LAYOUT);
    private @Nullable MemorySegment content;
    private ByteBuffer heapCopy = ByteBuffer.allocate(0);
    private long usedBytes;

    private SyscallBuffer() {}

    /** Resets and returns this thread's buffer. */
    static SyscallBuffer begin() {
        SyscallBuffer own = PER_THREAD.get();
        own.usedBytes = 0;
        return own;
    }

    /** Where a call leaves {@code errno}. */
    MemorySegment callState() {
        return callState;
    }

    /** Returns the I/O buffer of {@link #CONTENT_BYTES}. */
    MemorySegment content() {
        if (content == null) {
            content = Arena.ofAuto().allocate(CONTENT_BYTES, 4096);
        }
        return content;
    }

    /**
     * Copies a segment's first bytes to a heap buffer, valid until the next copy. Native memory access is far slower until the
     * JIT compiles it, and a backup without changes ends before then.
     */
    ByteBuffer copyOf(MemorySegment written, int bytes) {
        if (heapCopy.capacity() < bytes) {
            heapCopy = ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
        }
        MemorySegment.copy(written, ValueLayout.JAVA_BYTE, 0, heapCopy.array(), 0, bytes);
        return heapCopy;
    }

    @Override
    public MemorySegment allocate(long bytes, long alignment) {
        long from = (usedBytes + alignment - 1) & -alignment;
        if (from + bytes > CAPACITY_BYTES) {
            return Arena.ofAuto().allocate(bytes, alignment);
        }
        usedBytes = from + bytes;
        return memory.asSlice(from, bytes);
    }
}
