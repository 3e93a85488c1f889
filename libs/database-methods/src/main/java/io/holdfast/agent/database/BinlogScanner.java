package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Finds the whole transactions in a part of a server's binary log. Not thread-safe. */
final class BinlogScanner implements Closeable {
    private final BinlogDatabaseMatcher matcher;
    private final BinlogSession.LogFile file;
    private final InputStream in;
    private long offset;
    private boolean isClosedByServer;
    private boolean isCutShort;

    enum Kind {
        /** It is complete in itself. */
        PLAIN,
        XA_PREPARE,
        XA_COMMIT,
        XA_ROLLBACK,
        /** No replay can pass it. */
        GAP
    }

    /**
     * @param second when its last statement began, by its session's clock
     * @param isOwn whether it changes the database
     * @param detail the id of an XA transaction, or what makes a gap
     */
    record Transaction(Kind kind, String file, long from, long to, long second, boolean isOwn, String detail) {
        Transaction at(long otherSecond) {
            return new Transaction(kind, file, from, to, otherSecond, isOwn, detail);
        }
    }

    /** Reads from an offset between two transactions up to the file's given size. */
    BinlogScanner(BinlogSpool logs, BinlogDatabaseMatcher matcher, BinlogSession.LogFile file, long offset)
            throws IOException {
        this.matcher = matcher;
        this.file = file;
        this.in = logs.open(file.name(), offset, file.size());
        this.offset = offset;
    }

    /** Whether the last event read is one with which the server ends a file, unless it crashes. */
    boolean isClosedByServer() {
        return isClosedByServer;
    }

    /** Whether the rest of the file could not be read. */
    boolean isCutShort() {
        return isCutShort;
    }

    /** Returns empty if no whole transaction is left. */
    Optional<Transaction> next() throws IOException {
        try {
            BinlogEventHead event = nextEvent();
            while (event.isBetweenTransactions()) {
                event = nextEvent();
            }
            return Optional.of(readFrom(event));
        } catch (EOFException e) {
            return Optional.empty();
        } catch (BinlogStream.Unreachable e) {
            throw e;
        } catch (JobFailed e) {
            isCutShort = true;
            long damagedAt = offset;
            offset = file.size();
            return Optional.of(new Transaction(
                    Kind.GAP,
                    file.name(),
                    damagedAt,
                    offset,
                    0,
                    false,
                    "an event that is damaged, or that the server refuses to send"));
        }
    }

    private BinlogEventHead nextEvent() throws IOException {
        if (offset >= file.size()) {
            throw new EOFException();
        }
        BinlogEventHead event = BinlogEventHead.read(in).orElseThrow(EOFException::new);
        in.skipNBytes(event.unreadBytes());
        offset += event.size();
        isClosedByServer = event.endsFile();
        return event;
    }

    private Transaction readFrom(BinlogEventHead first) throws IOException {
        long from = offset - first.size();
        boolean awaitsCommit = first.opensTransaction();
        boolean isOwn = false;
        String xid = "";
        BinlogEventHead event = first.beginsTransaction() ? nextEvent() : first;
        for (; ; event = nextEvent()) {
            String statement = event.statement();
            Optional<String> gap = first.beginsTransaction() && event.isReadable()
                    ? matcher.findUnreplayable(event)
                    : Optional.of(event.describeUnreadable());
            if (gap.isPresent()) {
                return new Transaction(Kind.GAP, file.name(), from, offset, first.epochSeconds(), false, gap.get());
            }
            isOwn |= matcher.matches(event);
            awaitsCommit |= statement.equals("BEGIN") || statement.startsWith("XA START ");
            if (statement.startsWith("XA ")) {
                xid = statement.substring(statement.indexOf(' ', "XA ".length()) + 1);
            }
            if (event.isXaPrepare()
                    || event.isCommit()
                    || statement.matches("COMMIT|ROLLBACK|XA (COMMIT|ROLLBACK) .*")
                    || (event.isQuery() && !awaitsCommit)) {
                return new Transaction(kindOf(event), file.name(), from, offset, first.epochSeconds(), isOwn, xid);
            }
        }
    }

    private static Kind kindOf(BinlogEventHead last) throws JobFailed {
        if (last.isXaPrepare()) {
            return last.commitsInOnePhase() ? Kind.PLAIN : Kind.XA_PREPARE;
        }
        if (last.statement().startsWith("XA ")) {
            return last.statement().startsWith("XA COMMIT") ? Kind.XA_COMMIT : Kind.XA_ROLLBACK;
        }
        return Kind.PLAIN;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
