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
 * get and free memory for each would cost more than the kernel does. What it hands out is not zeroed, and holds until the
 * thread's next {@link #begin}.
 */
final class SyscallBuffer implements SegmentAllocator {
    /** Bytes of a file that one call reads or writes. */
    static final int CONTENT_BYTES = 256 << 10;

    private static final int BYTES = 8 << 10;
    private static final ThreadLocal<SyscallBuffer> OWN =
            ThreadLocal.withInitial(SyscallBuffer::new);

    private final MemorySegment memory = Arena.ofAuto().allocate(BYTES, 16);
    private final MemorySegment state = Arena.ofAuto().allocate(Posix.STATE);
    private @Nullable MemorySegment content;
    private ByteBuffer copy = ByteBuffer.allocate(0);
    private long used;

    private SyscallBuffer() {}

    /** This thread's, all of it free again. */
    static SyscallBuffer begin() {
        SyscallBuffer own = OWN.get();
        own.used = 0;
        return own;
    }

    /** Where a call leaves {@code errno}. */
    MemorySegment state() {
        return state;
    }

    /** Room for {@link #CONTENT_BYTES}. */
    MemorySegment content() {
        if (content == null) {
            content = Arena.ofAuto().allocate(CONTENT_BYTES, 4096);
        }
        return content;
    }

    /**
     * The first bytes of what the kernel has written, until the next copy. A look into native memory costs many times
     * one into an array before the optimising compiler has come to it, and an unchanged backup is over by then.
     */
    ByteBuffer copyOf(MemorySegment written, int bytes) {
        if (copy.capacity() < bytes) {
            copy = ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
        }
        MemorySegment.copy(written, ValueLayout.JAVA_BYTE, 0, copy.array(), 0, bytes);
        return copy;
    }

    @Override
    public MemorySegment allocate(long bytes, long alignment) {
        long from = (used + alignment - 1) & -alignment;
        if (from + bytes > BYTES) {
            return Arena.ofAuto().allocate(bytes, alignment);
        }
        used = from + bytes;
        return memory.asSlice(from, bytes);
    }
}
