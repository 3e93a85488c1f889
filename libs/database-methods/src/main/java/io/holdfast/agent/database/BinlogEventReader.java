package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Reads the complete events of a binary log, from its first byte on. Not thread-safe. */
final class BinlogEventReader {
    private final InputStream in;
    private long unreadBytes = BinlogEventHead.FIRST_EVENT_OFFSET;
    private long endOffset = BinlogEventHead.FIRST_EVENT_OFFSET;
    private boolean mayBeTruncated;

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
            ByteStreams.skipFully(in, unreadBytes);
            unreadBytes = 0;
            Optional<BinlogEventHead> next = BinlogEventHead.read(in);
            if (next.isPresent()) {
                BinlogEventHead event = next.get();
                mayBeTruncated |= endOffset == BinlogEventHead.FIRST_EVENT_OFFSET && event.isLogInUse();
                ByteStreams.skipFully(in, event.unreadBytes());
                endOffset += event.size();
            }
            return next;
        } catch (EOFException e) {
            if (mayBeTruncated) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Returns the byte offset just after the last event read. */
    long endOffset() {
        return endOffset;
    }
}
