package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Filters a binary log for the backup of one database. The server may be shared by several clients' stand-ins, so other
 * databases' rows and statements are zeroed, also in a transaction that changes this one too. Each event keeps its offset, time and size, so a dump's
 * position stays valid and a growing file deduplicates.
 *
 * <p>Other transactions keep only what {@link BinlogTimeFilter} needs: their begin events, XA ids, and a {@linkplain
 * BinlogDatabaseMatcher#redact redacted form} of statements that name a table of the database.
 */
final class BinlogDatabaseFilter {
    private final BinlogDatabaseMatcher matcher;

    /** Indexed by transaction number, from 1. Bit 0 stands for the log's header events. */
    private final BitSet ownTransactions = new BitSet();

    /** Indexed by event number: the table maps and rows to keep. */
    private final BitSet ownRowEvents = new BitSet();

    /** Indexed by event number: the last rows that are kept of a statement. */
    private final BitSet statementEnds = new BitSet();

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
        int number = 0;
        Map<String, Integer> ownMaps = new HashMap<>();
        int lastOwnRows = -1;
        for (var next = reader.next(); next.isPresent(); next = reader.next(), number++) {
            BinlogEventHead event = next.get();
            if (event.beginsTransaction()) {
                transaction++;
            } else if (matcher.matches(event)) {
                ownTransactions.set(transaction);
                if (event.isTableMap()) {
                    ownMaps.put(event.tableId(), number);
                }
            } else if (event.hasRows()) {
                Integer map = ownMaps.get(event.tableId());
                if (map != null) {
                    ownRowEvents.set(map);
                    ownRowEvents.set(number);
                    lastOwnRows = number;
                }
                if (event.endsStatement() && lastOwnRows >= 0) {
                    statementEnds.set(lastOwnRows);
                }
            }
            if (event.beginsTransaction() || (event.hasRows() && event.endsStatement())) {
                ownMaps.clear();
                lastOwnRows = -1;
            }
        }
        ownMaps.values().forEach(ownRowEvents::set); // of a statement that a crash has cut off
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
        private int number = -1;

        Kept(InputStream in) {
            super(in, endOffset);
        }

        @Override
        byte[] edit(BinlogEventHead event) throws JobFailed {
            if (event.beginsTransaction()) {
                transaction++;
            }
            if (statementEnds.get(++number)) {
                event.markStatementEnd();
            }
            return isOwn(event) || isAlwaysKept(event) ? keep(event) : blank(event, matcher.redact(event.statement()));
        }

        private boolean isOwn(BinlogEventHead event) throws JobFailed {
            return event.isTableMap() || event.hasRows()
                    ? ownRowEvents.get(number)
                    : ownTransactions.get(transaction) && !event.isAnnotation() && !matcher.isOthersStatement(event);
        }

        private static boolean isAlwaysKept(BinlogEventHead event) throws JobFailed {
            return event.beginsTransaction()
                    || event.isIncident()
                    || event.isXaPrepare()
                    || event.statement().startsWith("XA ");
        }
    }
}
