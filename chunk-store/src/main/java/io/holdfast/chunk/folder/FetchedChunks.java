package io.holdfast.chunk.folder;

import io.holdfast.chunk.Frame;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * The chunks that clients have lately read from a bucket, in a file without a name. A wait hides one request for a guess that somebody
 * had; it would not hide hundreds, and the {@link BucketCache} is soon pushed out (ADR 34). A storage also reads a restore's chunks twice.
 *
 * <p>The file has a table, in which a secret hash of a frame's number leads to its offset, and behind that a ring of frames. Each is checked by
 * its id, so nothing has to be taken out, and nothing here throws. Thread-safe; called {@linkplain Carriers#aside aside}.
 */
final class FetchedChunks {
    private static final int PLACE_BITS = 22;
    static final long TABLE_BYTES = (long) Long.BYTES << PLACE_BITS;
    static final long MOST_BYTES = 2L << 30;

    /** Calls of {@link #clearIfIdle}, which come once a minute. */
    static final int IDLE_CALLS = 10;

    private final Path folder;
    private final long mostBytes;
    private final long factor = new SecureRandom().nextLong() | 1;
    private @Nullable RandomAccessFile file;
    private long ringBytes;
    private long next;
    private int idle;
    private boolean closed;

    /**
     * @param folder on whose disk the file is to be
     * @param mostBytes of the file, with its table; it also takes a tenth of the free room at most
     */
    FetchedChunks(Path folder, long mostBytes) {
        this.mostBytes = mostBytes;
        this.folder = folder;
    }

    private long entry(ChunkIndex.Located at) {
        return Long.BYTES * ((at.number() + 1L) * factor >>> Long.SIZE - PLACE_BITS);
    }

    /** A frame, checked by its id; null when it has to be fetched. */
    byte @Nullable [] read(ChunkIndex.Located at) {
        try {
            byte[] frame = kept(at);
            return frame != null && Frame.id(frame).equals(at.id()) ? frame : null;
        } catch (IOException e) {
            return null;
        }
    }

    /** What stands where the frame was put, if it was. */
    private synchronized byte @Nullable [] kept(ChunkIndex.Located at) throws IOException {
        idle = 0;
        RandomAccessFile open = file;
        if (open == null) {
            return null;
        }
        byte[] entry = new byte[Long.BYTES];
        open.seek(entry(at));
        open.readFully(entry);
        long offset = ByteBuffer.wrap(entry).getLong();
        if (offset < TABLE_BYTES) {
            return null;
        }
        byte[] frame = new byte[at.frameBytes()];
        open.seek(offset);
        open.readFully(frame);
        return frame;
    }

    /** Keeps a frame, in the place of the oldest ones. */
    void add(ChunkIndex.Located at, byte[] frame) {
        try {
            write(at, frame);
        } catch (IOException e) {
            // It is fetched again. Of a disk that is full or fails, others tell.
        }
    }

    private synchronized void write(ChunkIndex.Located at, byte[] frame) throws IOException {
        if (closed) {
            return;
        }
        RandomAccessFile open = file;
        if (open == null) {
            ringBytes = Math.min(mostBytes, Files.getFileStore(folder).getUsableSpace() / 10);
            if (ringBytes < TABLE_BYTES) {
                return;
            }
            ringBytes -= TABLE_BYTES;
            open = Disk.unnamed(Files.createTempFile(folder, "chunks", Disk.TEMPORARY));
            file = open;
            next = 0;
        }
        if (frame.length <= ringBytes) {
            next = next + frame.length > ringBytes ? 0 : next;
            open.seek(TABLE_BYTES + next);
            open.write(frame);
            open.seek(entry(at));
            open.write(ByteBuffer.allocate(Long.BYTES).putLong(TABLE_BYTES + next).array());
            next += frame.length;
        }
    }

    /** Gives the room back when nothing was asked for during {@link #IDLE_CALLS} calls. */
    synchronized void clearIfIdle() throws IOException {
        idle = Math.min(IDLE_CALLS, idle + 1);
        if (idle == IDLE_CALLS) {
            clear();
        }
    }

    synchronized void close() throws IOException {
        closed = true;
        clear();
    }

    private void clear() throws IOException {
        RandomAccessFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
