package io.holdfast.agent.database;

import io.holdfast.agent.database.BinlogScanner.Transaction;
import io.holdfast.agent.stream.BlockInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;

/**
 * The bytes that a continuous piece stores of some transactions: only the database's own events, and never as XA. Whenever they come
 * from another file, its first event precedes them, which says how to read them.
 */
final class BinlogExtract extends BlockInputStream {
    private static final int BLOCK_BYTES = 1 << 16;
    private static final String ATOMIC_SUFFIX = " START TRANSACTION";

    private final BinlogSpool logs;
    private final BinlogDatabaseMatcher matcher;
    private final Iterator<Transaction> transactions;
    private InputStream current = InputStream.nullInputStream();
    private String describedFile;
    private boolean needsMagic;

    /**
     * @param describedFile the file of the last transaction stored; empty if that is unknown
     * @param isFirst whether these bytes begin the stored log
     */
    BinlogExtract(
            BinlogSpool logs,
            BinlogDatabaseMatcher matcher,
            List<Transaction> transactions,
            String describedFile,
            boolean isFirst) {
        this.logs = logs;
        this.matcher = matcher;
        this.transactions = transactions.iterator();
        this.describedFile = describedFile;
        this.needsMagic = isFirst;
    }

    @Override
    protected byte[] nextBlock() throws IOException {
        if (needsMagic) {
            needsMagic = false;
            return magic();
        }
        byte[] block = current.readNBytes(BLOCK_BYTES);
        if (block.length > 0 || !transactions.hasNext()) {
            return block;
        }
        Transaction next = transactions.next();
        current.close();
        try (InputStream first = open(next)) {
            BinlogDatabaseFilter filter = new BinlogDatabaseFilter(matcher, first);
            current = new Plain(filter.filter(open(next)), filter.size(), next.second());
        }
        current.skipNBytes(BinlogEventHead.FIRST_EVENT_OFFSET);
        if (next.file().equals(describedFile)) {
            return current.readNBytes(BLOCK_BYTES);
        }
        describedFile = next.file();
        return logs.firstEvent(new BinlogSession.LogFile(next.file(), next.to()))
                .head();
    }

    private static byte[] magic() {
        return HexFormat.of().parseHex(MariaDbBinlogs.MAGIC);
    }

    /** The filters expect a whole log. */
    private InputStream open(Transaction transaction) throws IOException {
        return new SequenceInputStream(
                new ByteArrayInputStream(magic()), logs.open(transaction.file(), transaction.from(), transaction.to()));
    }

    @Override
    public void close() throws IOException {
        current.close();
    }

    private static final class Plain extends BinlogEditingStream {
        private final long second;

        Plain(InputStream in, long end, long second) {
            super(in, end);
            this.second = second;
        }

        @Override
        byte[] edit(BinlogEventHead event) throws IOException {
            if (event.beginsTransaction()) {
                event.setEpochSeconds(second);
                return event.beginsXa() ? replace(event, event.asPlainBegin()) : keep(event);
            }
            String statement = event.statement();
            if (statement.startsWith("XA START ")) {
                return replace(event, event.withStatement("BEGIN"));
            }
            // A client cannot replay this form of CREATE TABLE ... SELECT, and a copy needs no atomicity.
            if (statement.startsWith("CREATE TABLE ") && statement.endsWith(ATOMIC_SUFFIX)) {
                return replace(
                        event,
                        event.withStatement(statement.substring(0, statement.length() - ATOMIC_SUFFIX.length())));
            }
            if (event.isBlanked() || statement.startsWith("XA END ")) {
                return replace(event, END);
            }
            return event.isXaPrepare() ? replace(event, event.asCommit()) : keep(event);
        }
    }
}
