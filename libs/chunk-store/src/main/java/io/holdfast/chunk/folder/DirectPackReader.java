package io.holdfast.chunk.folder;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/** Reads large frames past the page cache, unless they are in it. A restore or a scrub would otherwise evict the store's index. Thread-safe. */
final class DirectPackReader {
    static final OpenOption DIRECT = directOption();

    private static final int BLOCK_BYTES = 4096;

    /** Each read waits for the disk, so it must be long beside a seek. */
    private static final int BUFFER_BYTES = 2 << 20;

    private final Queue<ByteBuffer> idleBuffers = new ArrayBlockingQueue<>(16);

    /** By name, because the compiler's warning against this class cannot be suppressed. */
    private static OpenOption directOption() {
        try {
            return (OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("This runtime lacks the module jdk.unsupported", e);
        }
    }

    /** Fills the arrays with what follows an offset. Returns false if the caller is to read them itself, and so learns of any error. */
    boolean tryRead(Path pack, long offset, byte[] record, byte[] frame) {
        if (frame.length < PackCacheTrimmer.MIN_FRAME_BYTES) {
            return false;
        }
        try (FileChannel file = FileChannel.open(pack, StandardOpenOption.READ, DIRECT)) {
            try (Arena arena = Arena.ofConfined()) {
                if (file.map(FileChannel.MapMode.READ_ONLY, offset + record.length, frame.length, arena)
                        .isLoaded()) {
                    return false;
                }
            }
            DiskReadLimiter.runWithPermit(() -> read(file, offset, record, frame));
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false; // as where the file system has no direct I/O, or larger blocks
        }
    }

    private void read(FileChannel file, long offset, byte[] record, byte[] frame) throws IOException {
        ByteBuffer buffer = Optional.ofNullable(idleBuffers.poll())
                .orElseGet(
                        () -> Arena.ofAuto().allocate(BUFFER_BYTES, BLOCK_BYTES).asByteBuffer());
        try {
            long frameStart = offset + record.length;
            long end = frameStart + frame.length;
            for (long at = offset - offset % BLOCK_BYTES; at < end; at += BUFFER_BYTES) {
                int wanted = (int) Math.min(BUFFER_BYTES, end - at);
                if (file.read(buffer.clear().limit(Math.ceilDiv(wanted, BLOCK_BYTES) * BLOCK_BYTES), at) < wanted) {
                    throw new IOException("a short read");
                }
                if (at <= offset) {
                    buffer.get((int) (offset - at), record);
                }
                int skipped = (int) Math.max(0, frameStart - at);
                buffer.get(skipped, frame, (int) (at + skipped - frameStart), wanted - skipped);
            }
        } finally {
            var _ = idleBuffers.offer(buffer);
        }
    }
}
