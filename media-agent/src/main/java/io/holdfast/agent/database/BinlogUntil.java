package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.Blocks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.Arrays;

/**
 * A binary log without the transactions from a moment on. Any session can give its own any time, so only a late one of the
 * database itself ends the log. A late one of another database is left out, and the log goes on.
 */
final class BinlogUntil extends Blocks {
    /** Time (4), type (1), server (4), size (4), next position (4), flags (2). */
    private static final int HEADER = 19;

    /** Of an event at once: enough to hold the name of its database. */
    private static final int MOST_BYTES = 1 << 17;

    private static final int QUERY = 2;
    private static final int TABLE_MAP = 19;
    private static final int TRANSACTION = 162;
    private static final int PACKED_QUERY = 165;

    private final InputStream in;
    private final byte[] database;
    private final Instant until;
    private long unread;
    private boolean late;
    private volatile boolean reached;

    /** @param start the first event that counts; all before it is passed on as it is */
    BinlogUntil(InputStream in, long start, String database, Instant until) {
        this.in = in;
        this.unread = start;
        this.database = database.getBytes(UTF_8);
        this.until = until;
    }

    /** Whether the moment was met, so that no later log may be played. */
    boolean reached() {
        return reached;
    }

    @Override
    protected byte[] next() throws IOException {
        while (!reached) {
            byte[] part = unread > 0 ? more() : event();
            if (part.length == 0) {
                break;
            }
            if (!late) {
                return part;
            }
        }
        return END;
    }

    private byte[] more() throws IOException {
        byte[] part = in.readNBytes((int) Math.min(unread, MOST_BYTES));
        unread -= part.length;
        return part;
    }

    /** The first part of the next event. One that breaks off is for the decoder to judge. */
    private byte[] event() throws IOException {
        byte[] header = in.readNBytes(HEADER);
        if (header.length < HEADER) {
            return header;
        }
        ByteBuffer fields = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN);
        int type = Byte.toUnsignedInt(header[4]);
        unread = Integer.toUnsignedLong(fields.getInt(9)) - HEADER;
        if (unread < 0) {
            throw new JobFailed("A binary log of this backup is damaged. Leave out --until");
        }
        if (type == TRANSACTION) {
            late = Integer.toUnsignedLong(fields.getInt(0)) >= until.getEpochSecond();
        }
        byte[] body = more();
        reached = late && isOfTheDatabase(type, body);
        return ByteBuffer.allocate(HEADER + body.length).put(header).put(body).array();
    }

    /** Both kinds say the length of the name in their ninth byte. A query has its session's settings before the name. */
    private boolean isOfTheDatabase(int type, byte[] body) {
        if ((type != TABLE_MAP && type != QUERY && type != PACKED_QUERY) || body.length < 13) {
            return false;
        }
        int from =
                type == TABLE_MAP
                        ? 9
                        : 13 + Byte.toUnsignedInt(body[11]) + (Byte.toUnsignedInt(body[12]) << 8);
        int to = from + Byte.toUnsignedInt(body[8]);
        return to <= body.length && Arrays.equals(body, from, to, database, 0, database.length);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
