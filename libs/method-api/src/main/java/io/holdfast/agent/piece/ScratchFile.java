package io.holdfast.agent.piece;

import io.holdfast.common.ErrorText;
import io.holdfast.common.TempFileFolder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Bytes that a job appends and reads back. The last megabyte is in memory, so a small job makes no file.
 *
 * <p>Failures are unchecked, like those of the storage: see {@link PieceWriter.Lane}. Thread-safe.
 */
public final class ScratchFile implements ChunkList.Records, AutoCloseable {
    private static final int MAX_TAIL_BYTES = 1 << 20;

    private final TempFileFolder folder;
    private byte[] tail = {};
    private int tailBytes;
    private long fileBytes;
    private boolean closed;

    /** Not a FileChannel, which an interrupt of any one thread would close. */
    private @Nullable RandomAccessFile file;

    public ScratchFile(TempFileFolder folder) {
        this.folder = folder;
    }

    /** Allocates zeroed memory: on the heap if small, otherwise in a mapped file that lives until the segment is collected. */
    public static MemorySegment allocate(TempFileFolder folder, long longs) {
        long bytes = Long.BYTES * longs;
        if (bytes <= 4 * MAX_TAIL_BYTES) {
            return MemorySegment.ofArray(new long[(int) longs]);
        }
        try (ScratchFile scratch = new ScratchFile(folder)) {
            // Write the zeros, so that a full disk fails here rather than on a memory access.
            byte[] zeros = new byte[MAX_TAIL_BYTES];
            while (scratch.size() < bytes) {
                scratch.append(zeros);
            }
            scratch.writeTail();
            return scratch.map(bytes);
        }
    }

    private MemorySegment map(long bytes) {
        try {
            return Objects.requireNonNull(file)
                    .getChannel()
                    .map(FileChannel.MapMode.READ_WRITE, 0, bytes, Arena.ofAuto());
        } catch (IOException e) {
            throw toJobFailure(e);
        }
    }

    /** How many bytes were appended. */
    public synchronized long size() {
        return fileBytes + tailBytes;
    }

    /** Returns the current heap use in bytes. */
    public synchronized int memory() {
        return tail.length;
    }

    public synchronized void append(byte[] bytes) {
        requireOpen();
        if (tailBytes + bytes.length > MAX_TAIL_BYTES) {
            writeTail();
        }
        if (tailBytes + bytes.length > tail.length) {
            int doubled = Math.min(MAX_TAIL_BYTES, 2 * tail.length);
            tail = Arrays.copyOf(tail, Math.max(doubled, tailBytes + bytes.length));
        }
        System.arraycopy(bytes, 0, tail, tailBytes, bytes.length);
        tailBytes += bytes.length;
    }

    private void writeTail() {
        try {
            if (file == null) {
                file = folder.newFile();
            }
            file.seek(fileBytes);
            file.write(tail, 0, tailBytes);
        } catch (IOException e) {
            throw toJobFailure(e);
        }
        fileBytes += tailBytes;
        tailBytes = 0;
    }

    @Override
    public synchronized void read(long position, byte[] into, int length) {
        requireOpen();
        Objects.checkFromToIndex(position, position + length, size());
        int fromFile = Math.clamp(fileBytes - position, 0, length);
        if (fromFile > 0) {
            try {
                Objects.requireNonNull(file).seek(position);
                file.readFully(into, 0, fromFile);
            } catch (IOException e) {
                throw toJobFailure(e);
            }
        }
        if (fromFile < length) {
            int from = (int) (position + fromFile - fileBytes);
            System.arraycopy(tail, from, into, fromFile, length - fromFile);
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("The scratch file is closed");
        }
    }

    private ChunkUploader.Failed toJobFailure(IOException e) {
        return new ChunkUploader.Failed(new JobFailed(
                "A temporary file in %s cannot be used (%s); nothing was backed up. Large files and folders need space there: free some, then run the job again"
                        .formatted(folder, ErrorText.of(e))));
    }

    @Override
    public synchronized void close() {
        closed = true;
        tail = new byte[0];
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException e) {
            // Nothing in it is needed any more.
        }
    }
}
