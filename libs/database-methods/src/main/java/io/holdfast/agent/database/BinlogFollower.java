package io.holdfast.agent.database;

import io.holdfast.agent.database.BinlogScanner.Transaction;
import io.holdfast.agent.database.BinlogSession.LogFile;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Follows a server's binary logs from a position on, and finds what one database commits. An XA transaction counts where it is
 * committed, which is correct because its rows stayed locked since it was prepared. Not thread-safe.
 */
final class BinlogFollower {
    private static final int MAX_BATCH_TRANSACTIONS = 10_000;

    /** A batch is read again to be stored, so it should still be in the spool. */
    private static final int MAX_BATCH_BYTES = BinlogSpool.MAX_BYTES / 4;

    private final BinlogSpool logs;
    private final BinlogDatabaseMatcher matcher;
    private final JobMonitor monitor;
    private final Map<String, Transaction> preparedByXid = new HashMap<>();

    /**
     * @param commits the database's transactions, in order
     * @param end where the next batch begins
     * @param reached a second before which nothing after {@code end} was committed
     * @param gap why no replay can go beyond {@code end}
     * @param hasMore whether the listed files go on after {@code end}
     */
    record Batch(
            List<Transaction> commits, BinlogPosition end, Instant reached, Optional<String> gap, boolean hasMore) {}

    BinlogFollower(BinlogSpool logs, BinlogDatabaseMatcher matcher, JobMonitor monitor) {
        this.logs = logs;
        this.matcher = matcher;
        this.monitor = monitor;
    }

    /**
     * Reads on. The log has only the time at which a statement began, or any time that its session has set. So that is moved into
     * the span in which the transaction is known to have been committed.
     *
     * @param files the server's logs, with that of {@code start}
     * @param after a second before which nothing after {@code start} was committed
     * @param listed when the files were listed
     */
    Batch read(List<LogFile> files, BinlogPosition start, Instant after, Instant listed) throws IOException {
        List<Transaction> commits = new ArrayList<>();
        long reached = after.getEpochSecond();
        for (int index = files.stream().map(LogFile::name).toList().indexOf(start.file()); ; index++) {
            LogFile file = files.get(index);
            boolean isLast = index == files.size() - 1;
            boolean isStart = file.name().equals(start.file());
            long first = isStart ? start.offset() : BinlogEventHead.FIRST_EVENT_OFFSET;
            long offset = first;
            Optional<String> gap = Optional.empty();
            boolean isFull = false;
            logs.follow(file.name(), first, isLast);
            try (BinlogScanner scanner = new BinlogScanner(logs, matcher, file, first)) {
                for (var found = scanner.next(); found.isPresent(); found = scanner.next()) {
                    Transaction next = found.get();
                    monitor.checkCancelled();
                    long second = next.second() <= listed.getEpochSecond() ? next.second() : reached;
                    reached = Math.max(reached, second);
                    gap = add(next.at(Math.max(second, after.getEpochSecond())), files.subList(0, index), commits);
                    if (gap.isPresent()) {
                        break;
                    }
                    offset = next.to();
                    isFull = commits.size() == MAX_BATCH_TRANSACTIONS || offset - first >= MAX_BATCH_BYTES;
                    if (isFull) {
                        break;
                    }
                }
                if (gap.isEmpty() && !isFull && !isLast && !scanner.isClosedByServer()) {
                    gap = Optional.of(
                            "The server has crashed, so its binary log %s may lack commits".formatted(file.name()));
                }
            }
            // The spool has one file at a time, so a batch has commits of only one.
            if (gap.isPresent() || isFull || isLast || !commits.isEmpty()) {
                BinlogPosition end = isStart && offset == first
                        ? start
                        : logs.positionAt(file.name(), isStart ? start.resumeOffset() : first, offset);
                boolean hasMore = gap.isEmpty() && (isFull || !isLast);
                return new Batch(commits, end, Instant.ofEpochSecond(reached), gap, hasMore);
            }
        }
    }

    /** Adds what a transaction commits in the database, or returns why that is impossible. */
    private Optional<String> add(Transaction next, List<LogFile> olderFiles, List<Transaction> commits)
            throws IOException {
        Transaction committed = next;
        switch (next.kind()) {
            case GAP -> {
                return gap(next, next.detail());
            }
            case XA_PREPARE, XA_ROLLBACK -> {
                track(next, preparedByXid);
                return Optional.empty();
            }
            case XA_COMMIT -> {
                List<LogFile> earlier = new ArrayList<>(olderFiles);
                earlier.add(new LogFile(next.file(), next.from()));
                findPrepared(next.detail(), earlier);
                Transaction prepared = preparedByXid.remove(next.detail());
                if (prepared == null) {
                    return gap(next, "the commit of an XA transaction whose changes are in no log");
                }
                committed = prepared.at(next.second());
            }
            case PLAIN -> {}
        }
        if (committed.isOwn()) {
            commits.add(committed);
        }
        return Optional.empty();
    }

    private static Optional<String> gap(Transaction at, String what) {
        return Optional.of("The binary log %s has, at %d, %s".formatted(at.file(), at.from(), what));
    }

    private static void track(Transaction next, Map<String, Transaction> prepared) {
        switch (next.kind()) {
            case XA_PREPARE -> prepared.put(next.detail(), next);
            case XA_COMMIT, XA_ROLLBACK -> prepared.remove(next.detail());
            case PLAIN, GAP -> {}
        }
    }

    /** Searches for an XA transaction that was prepared before this job's start, unless it is known. */
    private void findPrepared(String xid, List<LogFile> files) throws IOException {
        for (LogFile file : files.reversed()) {
            if (preparedByXid.containsKey(xid)) {
                return;
            }
            Map<String, Transaction> found = new HashMap<>();
            try (BinlogScanner scanner = new BinlogScanner(logs, matcher, file, BinlogEventHead.FIRST_EVENT_OFFSET)) {
                for (var next = scanner.next(); next.isPresent(); next = scanner.next()) {
                    monitor.checkCancelled();
                    track(next.get(), found);
                }
                // Ids are reused, so what precedes an unread part may be another transaction.
                if (scanner.isCutShort()) {
                    return;
                }
            }
            found.forEach(preparedByXid::putIfAbsent);
        }
    }
}
