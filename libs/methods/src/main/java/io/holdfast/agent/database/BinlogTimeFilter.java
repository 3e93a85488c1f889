package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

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
    private static final int MOST_PREPARED = 50_000;

    private static final int MOST_TRANSACTIONS = 1 << 28;

    private final String database;
    private final BinlogDatabaseMatcher logged;
    private final Instant until;
    private final Consumer<String> warnings;
    private final Map<String, Transaction> prepared = new HashMap<>();
    private final Set<String> preparedByOthers = new HashSet<>();
    private boolean reached;
    private boolean toldOfXa;

    /** @param warnings receives warnings about changes that may be missing after the replay */
    BinlogTimeFilter(String database, Instant until, Consumer<String> warnings) {
        this.database = database;
        this.logged = new BinlogDatabaseMatcher(database);
        this.until = until;
        this.warnings = warnings;
    }

    /** Whether the target time was reached, so that later logs are not needed. */
    boolean reached() {
        return reached;
    }

    /**
     * Scans the next log. Its selection is final only after the last log has been scanned.
     *
     * @param start the dump's offset in this log; an XA transaction may have been prepared before it
     */
    Log survey(String name, InputStream in, long start) throws IOException {
        Log log = new Log(name);
        Transaction open = null;
        BinlogEventReader walk = new BinlogEventReader(in);
        try {
            while (!reached) {
                BinlogEventHead event = walk.next().orElse(null);
                if (event == null) {
                    break;
                }
                long position = walk.end() - event.size();
                if (event.begins()) {
                    open = new Transaction(log, event, position >= start);
                } else if (event.isIncident() && position >= start && !isLate(event)) {
                    throw new JobFailed(
                            "The server says in "
                                    + name
                                    + " that it has not logged all changes; nothing was"
                                    + " restored. Choose an earlier time, or omit --until");
                } else if (open != null) {
                    open.add(event);
                }
            }
        } catch (EOFException e) {
            throw BinlogEventHead.damaged();
        }
        // The decoder rolls back a transaction that has no end.
        log.end = walk.end();
        return log;
    }

    private boolean isLate(BinlogEventHead event) {
        return event.seconds() >= until.getEpochSecond();
    }

    /** A scanned transaction, or one half of an XA transaction. */
    private final class Transaction {
        private final Log log;
        private final int number;
        private final boolean afterDump;
        private final boolean late;
        private final boolean prepares;
        private final boolean ends;
        private final String xid;
        private boolean own;

        Transaction(Log log, BinlogEventHead first, boolean afterDump) throws JobFailed {
            if (log.transactions == MOST_TRANSACTIONS) {
                throw BinlogEventHead.damaged();
            }
            this.log = log;
            this.number = log.transactions++;
            this.afterDump = afterDump;
            this.late = afterDump && isLate(first);
            this.prepares = first.beginsXa();
            this.ends = first.beginsEndOfXa();
            this.xid = prepares || ends ? first.xid() : "";
        }

        void add(BinlogEventHead event) throws JobFailed {
            String statement = event.statement();
            if (ends) {
                if (statement.startsWith("XA ")) {
                    end(statement.startsWith("XA COMMIT"));
                }
            } else if (prepares && event.isXaPrepare()) {
                prepare();
            } else if (logged.owns(event)) {
                own = true;
                reached = late;
                log.chosen.set(number, afterDump && !late && !prepares);
            } else if (afterDump && !late) {
                notPlayed(statement.isEmpty() ? event.note() : logged.gist(statement));
            }
        }

        private void prepare() throws JobFailed {
            if (!own) {
                if (preparedByOthers.size() < MOST_PREPARED) {
                    preparedByOthers.add(xid);
                }
            } else if (prepared.size() < MOST_PREPARED) {
                prepared.put(xid, this);
            } else {
                throw new JobFailed(
                        "More than %d XA transactions of %s were prepared at one time; nothing was restored. Omit --until"
                                .formatted(MOST_PREPARED, database));
            }
        }

        private void end(boolean commits) {
            Transaction first = prepared.remove(xid);
            boolean ofOthers = preparedByOthers.remove(xid);
            if (!commits || !afterDump) {
                return;
            }
            if (first != null) {
                reached = late;
                first.log.chosen.set(first.number, !late);
            } else if (!ofOthers && !late && !toldOfXa) {
                toldOfXa = true;
                warnings.accept(
                        "%s commits an XA transaction that was prepared before the logs of this backup begin. If it has changed %s, that is missing"
                                .formatted(log.name, database));
            }
        }

        /** The decoder chooses statements by the database that their session used, and not by what they change. */
        private void notPlayed(String gist) {
            if (!log.told && !gist.isEmpty()) {
                log.told = true;
                warnings.accept(
                        "%s has statements that name %s and were not replayed; the first one: %.200s"
                                .formatted(log.name, database, printable(gist)));
            }
        }
    }

    private static String printable(String statement) {
        return new String(statement.getBytes(ISO_8859_1), UTF_8)
                .replaceAll("[\\s\\p{Cc}]+", " ")
                .strip();
    }

    /** A log file and the transactions to replay from it. */
    static final class Log {
        private final String name;
        private final BitSet chosen = new BitSet();
        private int transactions;
        private long end;
        private boolean told;

        private Log(String name) {
            this.name = name;
        }

        String name() {
            return name;
        }

        boolean isEmpty() {
            return chosen.isEmpty();
        }

        /** Returns a log of only the selected transactions; {@code in} must supply the bytes that were scanned. */
        InputStream chosen(InputStream in) {
            return new Chosen(in, end, chosen);
        }
    }

    private static final class Chosen extends BinlogEditingStream {
        private final BitSet chosen;
        private int number = -1;
        private boolean xa;

        Chosen(InputStream in, long end, BitSet chosen) {
            super(in, end);
            this.chosen = chosen;
        }

        @Override
        boolean isOver() {
            return number >= chosen.length();
        }

        /** The events before the first transaction describe the log. */
        @Override
        byte[] edit(BinlogEventHead event) throws IOException {
            if (event.begins()) {
                number++;
                xa = event.beginsXa();
            }
            if ((number >= 0 && !chosen.get(number))
                    || event.isIncident()
                    || (xa && event.statement().startsWith("XA END "))) {
                return replace(event, END);
            }
            if (xa && event.begins()) {
                return replace(event, event.asPlainBegin());
            }
            return xa && event.isXaPrepare() ? replace(event, event.asCommit()) : keep(event);
        }
    }
}
