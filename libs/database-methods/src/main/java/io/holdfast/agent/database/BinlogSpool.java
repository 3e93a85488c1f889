package io.holdfast.agent.database;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.holdfast.agent.database.BinlogSession.LogFile;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.BlockInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets a job read a streamed binary log more than once. The last bytes of the followed file are kept in a ring, and all others are
 * fetched again. The ring has other databases' rows, so it is a file without a name, which ends with the agent. Not thread-safe.
 */
final class BinlogSpool implements Closeable {
    static final int MAX_BYTES = 64 << 20;
    private static final int BLOCK_BYTES = 1 << 16;

    private final BinlogStream.Source source;
    private final long replicaId;
    private final FileChannel ring;
    private @Nullable BinlogStream followed;

    /** The range of the followed file that was received. */
    private long start;

    private long end;

    BinlogSpool(BinlogStream.Source source, long replicaId) throws IOException {
        this.source = source;
        this.replicaId = replicaId;
        this.ring = FileChannel.open(
                Files.createTempFile(ScratchFolder.parent(source.server().server()), "holdfast-scratch-", ""),
                READ,
                WRITE,
                DELETE_ON_CLOSE);
    }

    /**
     * Follows a file from an event on, unless it does so already.
     *
     * @param isGrowing whether it is the server's newest
     */
    void follow(String file, long from, boolean isGrowing) throws IOException {
        if (!has(file, from)) {
            forget();
            followed =
                    new BinlogStream(source, file, from, isGrowing ? OptionalLong.of(replicaId) : OptionalLong.empty());
            start = end = from;
        }
    }

    /** Ends the connection, and drops what it has sent. */
    void forget() throws IOException {
        if (followed != null) {
            followed.close();
            followed = null;
        }
    }

    /** Ends the connection, and returns as much of the followed file as it has sent. */
    LogFile drain() throws IOException {
        Objects.requireNonNull(followed).stop();
        return finish();
    }

    /** Returns as much of the followed file as the connection sends until it ends by itself, as it does after the file's last event. */
    LogFile finish() throws IOException {
        BinlogStream stream = Objects.requireNonNull(followed);
        stream.keepConnection();
        for (long before = -1; before < end; receive(BLOCK_BYTES)) {
            before = end;
        }
        return new LogFile(stream.file(), end);
    }

    private boolean has(String file, long offset) {
        return followed != null
                && followed.file().equals(file)
                && offset >= Math.max(start, end - MAX_BYTES)
                && offset <= end;
    }

    BinlogEventHead firstEvent(LogFile file) throws IOException {
        return followed != null && followed.file().equals(file.name())
                ? followed.firstEvent()
                : source.firstEvent(file);
    }

    /** @param known an event's offset, at or before the bytes of the position's digest */
    BinlogPosition positionAt(String file, long known, long offset) throws IOException {
        try (InputStream events = open(file, known, offset)) {
            LogFile upTo = new LogFile(file, offset);
            return BinlogPosition.read(upTo, firstEvent(upTo), known, events);
        }
    }

    /**
     * Opens a file's bytes from an event up to an offset that the server has reached. A read fails rather than ending early, so
     * nobody takes a part for the whole.
     */
    InputStream open(String file, long from, long to) throws IOException {
        BinlogStream again = has(file, from) ? null : source.open(file, from);
        return new BlockInputStream() {
            private long offset = from;

            @Override
            protected byte[] nextBlock() throws IOException {
                if (offset == to) {
                    return END;
                }
                int wanted = (int) Math.min(to - offset, BLOCK_BYTES);
                byte[] block = again == null ? readRing(offset, wanted) : again.readNBytes(wanted);
                if (block.length == 0) {
                    throw new JobFailed("The server cannot send its binary log %s beyond %d".formatted(file, offset));
                }
                offset += block.length;
                return block;
            }

            @Override
            public void close() throws IOException {
                if (again != null) {
                    again.close();
                }
            }
        };
    }

    private byte[] readRing(long offset, int wanted) throws IOException {
        if (offset == end) {
            receive(wanted);
        }
        ByteBuffer block = ByteBuffer.allocate(untilWrap(offset, (int) Math.min(wanted, end - offset)));
        while (block.hasRemaining()) {
            if (ring.read(block, offset % MAX_BYTES + block.position()) < 0) {
                throw new IOException("The spool of the binary log was truncated");
            }
        }
        return block.array();
    }

    private void receive(int wanted) throws IOException {
        ByteBuffer block = ByteBuffer.wrap(Objects.requireNonNull(followed).readNBytes(untilWrap(end, wanted)));
        while (block.hasRemaining()) {
            end += ring.write(block, end % MAX_BYTES);
        }
    }

    private static int untilWrap(long offset, int wanted) {
        return (int) Math.min(wanted, MAX_BYTES - offset % MAX_BYTES);
    }

    @Override
    public void close() throws IOException {
        try (ring) {
            forget();
        }
    }
}
