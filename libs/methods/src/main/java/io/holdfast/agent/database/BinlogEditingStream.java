package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.stream.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** A binary log in which each event is kept, blanked or replaced. Holds one block at a time, however long an event is. */
abstract class BinlogEditingStream extends BlockInputStream {
    private final InputStream in;
    private long unread = BinlogEventHead.FIRST;
    private boolean blanks;

    /** @param end the end offset of the last complete event, from a {@link BinlogEventReader} over the same bytes */
    BinlogEditingStream(InputStream in, long end) {
        this.in = ByteStreams.limit(in, end);
    }

    /** Must call exactly one of {@link #keep}, {@link #blank} or {@link #replace}, and return its result. */
    abstract byte[] edit(BinlogEventHead event) throws IOException;

    boolean isOver() {
        return false;
    }

    final byte[] keep(BinlogEventHead event) {
        unread = event.unread();
        blanks = false;
        return event.head();
    }

    final byte[] blank(BinlogEventHead event, String note) {
        unread = event.unread();
        blanks = true;
        return event.blankHead(note);
    }

    /** @param replacement a complete event, or empty to drop the event */
    final byte[] replace(BinlogEventHead event, byte[] instead) throws IOException {
        ByteStreams.skipFully(in, event.unread());
        return instead;
    }

    @Override
    protected final byte[] next() throws IOException {
        if (unread > 0) {
            byte[] part = in.readNBytes((int) Math.min(unread, BinlogEventHead.MOST_BYTES));
            unread -= part.length;
            return blanks ? new byte[part.length] : part;
        }
        while (!isOver()) {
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
