package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.stream.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** A binary log in which each event is kept, blanked or replaced. Holds one block at a time, however long an event is. */
abstract class BinlogEditingStream extends BlockInputStream {
    private final InputStream in;
    private long unread = BinlogEvent.FIRST;
    private boolean blanks;

    /** @param end of the last whole event, as a {@link BinlogEventReader} over the same bytes has found it */
    BinlogEditingStream(InputStream in, long end) {
        this.in = ByteStreams.limit(in, end);
    }

    /** Decides on an event, by one call of {@link #keep}, {@link #blank} or {@link #replace}, and answers what that does. */
    abstract byte[] edit(BinlogEvent event) throws IOException;

    /** Whether no later event is wanted. */
    boolean isOver() {
        return false;
    }

    final byte[] keep(BinlogEvent event) {
        unread = event.unread();
        blanks = false;
        return event.head();
    }

    final byte[] blank(BinlogEvent event, String note) {
        unread = event.unread();
        blanks = true;
        return event.blankHead(note);
    }

    /** @param instead a whole event, or no bytes */
    final byte[] replace(BinlogEvent event, byte[] instead) throws IOException {
        ByteStreams.skipFully(in, event.unread());
        return instead;
    }

    @Override
    protected final byte[] next() throws IOException {
        if (unread > 0) {
            byte[] part = in.readNBytes((int) Math.min(unread, BinlogEvent.MOST_BYTES));
            unread -= part.length;
            return blanks ? new byte[part.length] : part;
        }
        while (!isOver()) {
            Optional<BinlogEvent> event = BinlogEvent.read(in);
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
