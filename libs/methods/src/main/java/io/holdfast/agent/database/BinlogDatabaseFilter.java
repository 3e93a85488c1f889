package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;

/**
 * Filters a binary log for the backup of one database. The server may be shared by several clients' stand-ins, so the rows and
 * statements of transactions that do not touch the database are zeroed. Each event keeps its offset, time and size, so a dump's
 * position stays valid and a growing file deduplicates.
 *
 * <p>Other transactions keep only what {@link BinlogTimeFilter} needs: their begin events, XA ids, and a {@linkplain
 * BinlogDatabaseMatcher#redact redacted form} of statements that name a table of the database.
 */
final class BinlogDatabaseFilter {
    private final BinlogDatabaseMatcher database;

    /** Indexed by transaction number, from 1. Bit 0 stands for the log's header events. */
    private final BitSet own = new BitSet();

    private final long end;

    /**
     * Scans the log in a first pass, because a transaction's statement precedes the name of its table.
     *
     * @throws EOFException if the log ends within an event, unless the server crashed there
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

    /** Returns the filtered log's size in bytes, up to the end of the last complete event. */
    long size() {
        return end;
    }

    /** Returns the filtered log; {@code in} must supply the same bytes as in the first pass. */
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
