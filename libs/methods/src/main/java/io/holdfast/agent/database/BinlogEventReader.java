package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Reads the complete events of a binary log, from its first byte on. Not thread-safe. */
final class BinlogEventReader {
    private final InputStream in;
    private long unread = BinlogEventHead.FIRST;
    private long end = BinlogEventHead.FIRST;
    private boolean mayBreakOff;

    BinlogEventReader(InputStream in) {
        this.in = in;
    }

    /**
     * Returns the next event; empty at the end.
     *
     * @throws EOFException if the log ends within an event, unless the server crashed there
     */
    Optional<BinlogEventHead> next() throws IOException {
        try {
            ByteStreams.skipFully(in, unread);
            unread = 0;
            Optional<BinlogEventHead> next = BinlogEventHead.read(in);
            if (next.isPresent()) {
                BinlogEventHead event = next.get();
                mayBreakOff |= end == BinlogEventHead.FIRST && event.saysInUse();
                ByteStreams.skipFully(in, event.unread());
                end += event.size();
            }
            return next;
        } catch (EOFException e) {
            if (mayBreakOff) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Returns the byte offset just after the last event read. */
    long end() {
        return end;
    }
}
