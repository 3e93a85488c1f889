package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Selects from binary logs the transactions that one database committed before a point in time. All logs are {@linkplain #scan
 * scanned} first, using one bit per transaction; then each can be {@linkplain Log#filter read again} without the other
 * transactions.
 *
 * <p>A session can set any timestamp, so only a late transaction of the database itself ends the scan.
 *
 * <p>An XA transaction is logged in two halves. If the second commits it in time, the first is replayed as a plain transaction.
 * The order is correct because its rows stayed locked in between. No XA statement is ever replayed.
 */
final class BinlogTimeFilter {
    /** Applies separately to this database's concurrently prepared transactions and to all others. */
    private static final int MAX_PREPARED_XA = 50_000;

    private static final int MAX_TRANSACTIONS = 1 << 28;

    private final String database;
    private final BinlogDatabaseMatcher matcher;
    private final Instant until;
    private final Consumer<String> warnings;
    private final Map<String, Transaction> preparedByXid = new HashMap<>();
    private final Set<String> preparedByOthers = new HashSet<>();
    private boolean targetReached;
    private boolean warnedAboutXa;

    /** @param warnings receives warnings about changes that may be missing after the replay */
    BinlogTimeFilter(String database, Instant until, Consumer<String> warnings) {
        this.database = database;
        this.matcher = new BinlogDatabaseMatcher(database);
        this.until = until;
        this.warnings = warnings;
    }

    /** Whether the target time was reached, so that later logs are not needed. */
    boolean isTargetReached() {
        return targetReached;
    }

    /**
     * Scans the next log. Its selection is final only after the last log has been scanned.
     *
     * @param start the dump's offset in this log; an XA transaction may have been prepared before it
     */
    Log scan(String name, InputStream in, long start) throws IOException {
        Log log = new Log(name);
        Transaction open = null;
        BinlogEventReader reader = new BinlogEventReader(in);
        try {
            while (!targetReached) {
                BinlogEventHead event = reader.next().orElse(null);
                if (event == null) {
                    break;
                }
                long position = reader.endOffset() - event.size();
                if (event.beginsTransaction()) {
                    open = new Transaction(log, event, position >= start);
                } else if (event.isIncident() && position >= start && !isPastTarget(event)) {
                    throw new JobFailed(
                            "The server says in %s that it has not logged all changes; nothing was restored. Choose an earlier time, or omit --until"
                                    .formatted(name));
                } else if (open != null) {
                    open.add(event);
                }
            }
        } catch (EOFException e) {
            throw BinlogEventHead.damagedLogError();
        }
        // The decoder rolls back a transaction that has no end.
        log.endOffset = reader.endOffset();
        return log;
    }

    private boolean isPastTarget(BinlogEventHead event) {
        return event.epochSeconds() >= until.getEpochSecond();
    }

    /** A scanned transaction, or one half of an XA transaction. */
    private final class Transaction {
        private final Log log;
        private final int number;
        private final boolean afterDump;
        private final boolean pastTarget;
        private final boolean preparesXa;
        private final boolean completesXa;
        private final String xid;
        private boolean touchesDatabase;

        Transaction(Log log, BinlogEventHead first, boolean afterDump) throws JobFailed {
            if (log.transactionCount == MAX_TRANSACTIONS) {
                throw BinlogEventHead.damagedLogError();
            }
            this.log = log;
            this.number = log.transactionCount++;
            this.afterDump = afterDump;
            this.pastTarget = afterDump && isPastTarget(first);
            this.preparesXa = first.beginsXa();
            this.completesXa = first.beginsXaCompletion();
            this.xid = preparesXa || completesXa ? first.xid() : "";
        }

        void add(BinlogEventHead event) throws JobFailed {
            String statement = event.statement();
            if (completesXa) {
                if (statement.startsWith("XA ")) {
                    completeXa(statement.startsWith("XA COMMIT"));
                }
            } else if (preparesXa && event.isXaPrepare()) {
                prepare();
            } else if (matcher.matches(event)) {
                touchesDatabase = true;
                targetReached = pastTarget;
                log.selected.set(number, afterDump && !pastTarget && !preparesXa);
            } else if (afterDump && !pastTarget) {
                warnNotReplayed(statement.isEmpty() ? event.note() : matcher.redact(statement));
            }
        }

        private void prepare() throws JobFailed {
            if (!touchesDatabase) {
                if (preparedByOthers.size() < MAX_PREPARED_XA) {
                    preparedByOthers.add(xid);
                }
            } else if (preparedByXid.size() < MAX_PREPARED_XA) {
                preparedByXid.put(xid, this);
            } else {
                throw new JobFailed(
                        "More than %d XA transactions of %s were prepared at one time; nothing was restored. Omit --until"
                                .formatted(MAX_PREPARED_XA, database));
            }
        }

        private void completeXa(boolean commits) {
            Transaction first = preparedByXid.remove(xid);
            boolean ofOthers = preparedByOthers.remove(xid);
            if (!commits || !afterDump) {
                return;
            }
            if (first != null) {
                targetReached = pastTarget;
                first.log.selected.set(first.number, !pastTarget);
            } else if (!ofOthers && !pastTarget && !warnedAboutXa) {
                warnedAboutXa = true;
                warnings.accept(
                        "%s commits an XA transaction that was prepared before the logs of this backup begin. If it has changed %s, that is missing"
                                .formatted(log.name, database));
            }
        }

        /** The decoder chooses statements by the database that their session used, and not by what they change. */
        private void warnNotReplayed(String redacted) {
            if (!log.warned && !redacted.isEmpty()) {
                log.warned = true;
                warnings.accept("%s has statements that name %s and were not replayed; the first one: %.200s"
                        .formatted(log.name, database, printable(redacted)));
            }
        }
    }

    private static String printable(String statement) {
        return LineFilterStream.fromRaw(statement)
                .replaceAll("[\\s\\p{Cc}]+", " ")
                .strip();
    }

    /** A log file and the transactions to replay from it. */
    static final class Log {
        private final String name;
        private final BitSet selected = new BitSet();
        private int transactionCount;
        private long endOffset;
        private boolean warned;

        private Log(String name) {
            this.name = name;
        }

        String name() {
            return name;
        }

        boolean isEmpty() {
            return selected.isEmpty();
        }

        /** Returns a log of only the selected transactions; {@code in} must supply the bytes that were scanned. */
        InputStream filter(InputStream in) {
            return new Chosen(in, endOffset, selected);
        }
    }

    private static final class Chosen extends BinlogEditingStream {
        private final BitSet selected;
        private int number = -1;
        private boolean xa;

        Chosen(InputStream in, long endOffset, BitSet selected) {
            super(in, endOffset);
            this.selected = selected;
        }

        @Override
        boolean isFinished() {
            return number >= selected.length();
        }

        /** The events before the first transaction describe the log. */
        @Override
        byte[] edit(BinlogEventHead event) throws IOException {
            if (event.beginsTransaction()) {
                number++;
                xa = event.beginsXa();
            }
            if ((number >= 0 && !selected.get(number))
                    || event.isIncident()
                    || event.isBlanked()
                    || (xa && event.statement().startsWith("XA END "))) {
                return replace(event, END);
            }
            if (xa && event.beginsTransaction()) {
                return replace(event, event.asPlainBegin());
            }
            return xa && event.isXaPrepare() ? replace(event, event.asCommit()) : keep(event);
        }
    }
}
