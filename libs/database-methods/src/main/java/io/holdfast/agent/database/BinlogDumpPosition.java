package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the place of one dump in the binary log. MariaDB states it in the dump. MySQL's snapshots have none, so a second session
 * holds up all writers until the snapshot has begun. {@code mysqldump --source-data} does the same, but waits without a limit.
 */
final class BinlogDumpPosition implements AutoCloseable {
    /** Marks a dump that has no position only because the server was too busy. */
    private static final String MISSED_KEY = "binlog-missed";

    /** If the agent stalls, the server ends the session, and with it the lock. */
    private static final String LOCK_SQL =
            "SET lock_wait_timeout = 3, wait_timeout = 10; FLUSH NO_WRITE_TO_BINLOG TABLES WITH READ LOCK";

    private final Optional<MariaDbBinlogs> logs;
    private final DumpWriter dump;
    private @Nullable BinlogSession session;
    private Optional<BinlogPosition> position = Optional.empty();

    /** @param logs empty if no position is wanted */
    BinlogDumpPosition(Optional<MariaDbBinlogs> logs, DumpWriter dump) {
        this.logs = logs;
        this.dump = dump;
    }

    /** Whether the log of an earlier dump still leads past this one, which has no position. */
    static boolean wasMissed(StoredDump dump) {
        return dump.note(MISSED_KEY).isPresent();
    }

    boolean isWanted() {
        return logs.isPresent();
    }

    /** @param locksTables whether the dump itself keeps its database's writers out */
    void beforeSnapshot(boolean locksTables) throws IOException {
        if (logs.isEmpty() || !logs.get().server().isMySql()) {
            return;
        }
        try {
            session = new BinlogSession(logs.get().server(), dump.monitor());
            var _ = session.query(locksTables ? "DO 0" : LOCK_SQL);
        } catch (JobFailed e) {
            miss(e);
        }
    }

    /** Lets the writers go on. Only the first call counts. */
    void afterSnapshot() throws IOException {
        if (session == null) {
            return;
        }
        try {
            BinlogSession.LogFile last = session.files().getLast();
            close();
            position = Optional.of(logs.orElseThrow().positionAt(last.name(), last.size()));
        } catch (JobFailed e) {
            miss(e);
        }
    }

    private void miss(JobFailed failure) {
        close();
        dump.addNote(MISSED_KEY, "yes");
        dump.monitor()
                .warn(
                        "Continuous protection cannot begin anew with this dump, which could not pause the writers. Back up when no long statement runs: "
                                + failure.getMessage());
    }

    /** @param head the dump's first bytes: all of it, or more than it writes before its snapshot begins */
    Optional<BinlogPosition> read(byte[] head) throws IOException {
        afterSnapshot();
        return logs.isEmpty() || logs.get().server().isMySql()
                ? position
                : Optional.of(logs.get().parsePosition(head));
    }

    @Override
    public void close() {
        if (session != null) {
            session.close();
            session = null;
        }
    }
}
