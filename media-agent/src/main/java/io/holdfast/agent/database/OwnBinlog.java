package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.Blocks;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;
import java.util.Optional;

/**
 * A binary log as the backup of one database keeps it. The server may be that of several clients' stand-ins, so the rows and
 * statements of transactions that do not touch the database become zeros. Each event keeps its place, time and size: a dump's
 * position holds, and a file that grows gives the same chunks again.
 *
 * <p>Of others' transactions stays what {@link BinlogUntil} asks of them: their beginnings, the names of XA transactions, and
 * statements that name a table of the database.
 */
final class OwnBinlog {
    private final LoggedDatabase database;

    /** By the numbers of transactions, from 1 on; 0 stands for the events before them, which describe the log. */
    private final BitSet own = new BitSet();

    private long end = BinlogEvent.FIRST;

    /**
     * Reads the log once: a transaction's statement comes before the name of its table.
     *
     * @throws EOFException when it breaks off within an event, unless its server has died there
     */
    OwnBinlog(LoggedDatabase database, InputStream in) throws IOException {
        this.database = database;
        own.set(0);
        boolean mayBreakOff = false;
        try {
            ByteStreams.skipFully(in, BinlogEvent.FIRST);
            int number = 0;
            for (var next = BinlogEvent.read(in); next.isPresent(); next = BinlogEvent.read(in)) {
                BinlogEvent event = next.get();
                mayBreakOff |= end == BinlogEvent.FIRST && event.saysInUse();
                if (event.begins()) {
                    number++;
                } else if (database.owns(event)) {
                    own.set(number);
                }
                ByteStreams.skipFully(in, event.unread());
                end += event.size();
            }
        } catch (EOFException e) {
            if (!mayBreakOff) {
                throw e;
            }
        }
    }

    /** Of {@link #kept}, in bytes: up to the end of the last whole event. */
    long size() {
        return end;
    }

    /** What is kept, made of the same bytes once more. The caller closes {@code in}. */
    InputStream kept(InputStream in) {
        return new Kept(ByteStreams.limit(in, end));
    }

    private final class Kept extends Blocks {
        private final InputStream in;
        private long unread = BinlogEvent.FIRST;
        private boolean keeps = true;
        private int number;

        Kept(InputStream in) {
            this.in = in;
        }

        @Override
        protected byte[] next() throws IOException {
            if (unread > 0) {
                byte[] part = in.readNBytes((int) Math.min(unread, BinlogEvent.MOST_BYTES));
                unread -= part.length;
                return keeps ? part : new byte[part.length];
            }
            Optional<BinlogEvent> next = BinlogEvent.read(in);
            if (next.isEmpty()) {
                return END;
            }
            BinlogEvent event = next.get();
            if (event.begins()) {
                number++;
            }
            unread = event.unread();
            keeps = own.get(number) || isAskedOfOthers(event);
            return keeps ? event.head() : event.blankHead();
        }

        private boolean isAskedOfOthers(BinlogEvent event) throws JobFailed {
            String statement = event.statement();
            return event.begins()
                    || event.isIncident()
                    || event.isXaPrepare()
                    || statement.startsWith("XA ")
                    || database.isNamedIn(statement);
        }
    }
}
