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
    private final BinlogDatabaseMatcher matcher;

    /** Indexed by transaction number, from 1. Bit 0 stands for the log's header events. */
    private final BitSet ownTransactions = new BitSet();

    private final long endOffset;

    /**
     * Scans the log in a first pass, because a transaction's statement precedes the name of its table.
     *
     * @throws EOFException if the log ends within an event, unless the server crashed there
     */
    BinlogDatabaseFilter(BinlogDatabaseMatcher matcher, InputStream in) throws IOException {
        this.matcher = matcher;
        ownTransactions.set(0);
        BinlogEventReader reader = new BinlogEventReader(in);
        int transaction = 0;
        for (var next = reader.next(); next.isPresent(); next = reader.next()) {
            if (next.get().beginsTransaction()) {
                transaction++;
            } else if (matcher.matches(next.get())) {
                ownTransactions.set(transaction);
            }
        }
        this.endOffset = reader.endOffset();
    }

    /** Returns the filtered log's size in bytes, up to the end of the last complete event. */
    long size() {
        return endOffset;
    }

    /** Returns the filtered log; {@code in} must supply the same bytes as in the first pass. */
    InputStream filter(InputStream in) {
        return new Kept(in);
    }

    private final class Kept extends BinlogEditingStream {
        private int transaction;

        Kept(InputStream in) {
            super(in, endOffset);
        }

        @Override
        byte[] edit(BinlogEventHead event) throws JobFailed {
            if (event.beginsTransaction()) {
                transaction++;
            }
            return ownTransactions.get(transaction) || isAlwaysKept(event)
                    ? keep(event)
                    : blank(event, matcher.redact(event.statement()));
        }

        private static boolean isAlwaysKept(BinlogEventHead event) throws JobFailed {
            return event.beginsTransaction()
                    || event.isIncident()
                    || event.isXaPrepare()
                    || event.statement().startsWith("XA ");
        }
    }
}
