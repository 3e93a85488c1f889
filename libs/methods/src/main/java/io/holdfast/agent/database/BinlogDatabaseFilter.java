package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;

/**
 * Filters a binary log for the backup of one database. The server may be that of several clients' stand-ins, so the rows and
 * statements of transactions that do not touch the database become zeros. Each event keeps its place, time and size: a dump's
 * position holds, and a file that grows gives the same chunks again.
 *
 * <p>Of others' transactions stays what {@link BinlogTimeFilter} asks of them: their beginnings, the names of XA transactions, and
 * the {@linkplain BinlogDatabaseMatcher#gist gist} of statements that name a table of the database.
 */
final class BinlogDatabaseFilter {
    private final BinlogDatabaseMatcher database;

    /** By the numbers of transactions, from 1 on; 0 stands for the events before them, which describe the log. */
    private final BitSet own = new BitSet();

    private final long end;

    /**
     * Reads the log once: a transaction's statement comes before the name of its table.
     *
     * @throws EOFException when it breaks off within an event, unless its server has died there
     */
    BinlogDatabaseFilter(BinlogDatabaseMatcher database, InputStream in) throws IOException {
        this.database = database;
        own.set(0);
        BinlogEventReader walk = new BinlogEventReader(in);
        int number = 0;
        for (var next = walk.next(); next.isPresent(); next = walk.next()) {
            if (next.get().begins()) {
                number++;
            } else if (database.owns(next.get())) {
                own.set(number);
            }
        }
        this.end = walk.end();
    }

    /** Of {@link #kept}, in bytes: up to the end of the last whole event. */
    long size() {
        return end;
    }

    /** What is kept, made of the same bytes once more. */
    InputStream kept(InputStream in) {
        return new Kept(in);
    }

    private final class Kept extends BinlogEditingStream {
        private int number;

        Kept(InputStream in) {
            super(in, end);
        }

        @Override
        byte[] edit(BinlogEventHead event) throws JobFailed {
            if (event.begins()) {
                number++;
            }
            return own.get(number) || isAskedOfOthers(event)
                    ? keep(event)
                    : blank(event, database.gist(event.statement()));
        }

        private static boolean isAskedOfOthers(BinlogEventHead event) throws JobFailed {
            return event.begins()
                    || event.isIncident()
                    || event.isXaPrepare()
                    || event.statement().startsWith("XA ");
        }
    }
}
