package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.stream.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** A binary log in which each event is kept, blanked or replaced. Holds one block at a time, however long an event is. */
abstract class BinlogEditingStream extends BlockInputStream {
    private final InputStream in;
    private long unreadBytes = BinlogEventHead.FIRST_EVENT_OFFSET;
    private boolean blanking;

    /** @param end the end offset of the last complete event, from a {@link BinlogEventReader} over the same bytes */
    BinlogEditingStream(InputStream in, long end) {
        this.in = ByteStreams.limit(in, end);
    }

    /** Must call exactly one of {@link #keep}, {@link #blank} or {@link #replace}, and return its result. */
    abstract byte[] edit(BinlogEventHead event) throws IOException;

    boolean isFinished() {
        return false;
    }

    final byte[] keep(BinlogEventHead event) {
        unreadBytes = event.unreadBytes();
        blanking = false;
        return event.head();
    }

    final byte[] blank(BinlogEventHead event, String note) {
        unreadBytes = event.unreadBytes();
        blanking = true;
        return event.blankHead(note);
    }

    /** @param replacement a complete event, or empty to drop the event */
    final byte[] replace(BinlogEventHead event, byte[] replacement) throws IOException {
        ByteStreams.skipFully(in, event.unreadBytes());
        return replacement;
    }

    @Override
    protected final byte[] nextBlock() throws IOException {
        if (unreadBytes > 0) {
            byte[] part = in.readNBytes((int) Math.min(unreadBytes, BinlogEventHead.MAX_HEAD_BYTES));
            unreadBytes -= part.length;
            return blanking ? new byte[part.length] : part;
        }
        while (!isFinished()) {
            Optional<BinlogEventHead> event = BinlogEventHead.read(in);
            if (event.isEmpty()) {
                break;
            }
            byte[] edited = edit(event.get());
            if (edited.length > 0) {
                return edited;
            }
        }
        return END;
    }

    @Override
    public final void close() throws IOException {
        in.close();
    }
}
