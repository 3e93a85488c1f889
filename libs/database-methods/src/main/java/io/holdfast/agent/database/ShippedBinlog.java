package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.BlockInputStream;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The log of a continuous piece: one binary log with all that a database has committed since the piece's dump, and nothing else.
 *
 * @param isMySql whether MySQL has written it, and not MariaDB
 */
record ShippedBinlog(boolean isMySql, long bytes) {
    static final String FOLDER = "binlog";
    private static final String NOTE_KEY = "binlog";

    /** Returns empty for a backup that is not continuous. */
    static Optional<ShippedBinlog> of(StoredDump piece) throws JobFailed {
        if (!piece.folderNames().contains(PgWalShipper.BASE_FOLDER)) {
            return Optional.empty();
        }
        String[] fields = piece.note(NOTE_KEY)
                .filter(text -> text.matches("(mysql|mariadb),\\d{1,18}"))
                .orElseThrow(() -> new JobFailed("This backup is not a dump of this method"))
                .split(",", -1);
        return Optional.of(new ShippedBinlog(fields[0].equals("mysql"), Long.parseLong(fields[1])));
    }

    private String method() {
        return isMySql ? "mysql" : "mariadb";
    }

    void noteIn(DumpWriter dump) {
        dump.addNote(NOTE_KEY, method() + "," + bytes);
    }

    /** Neither kind of server reads the other's events. */
    void requireReplayableOn(MariaDbVisibilityCheck session, MariaDbClientRunner server) throws JobFailed {
        if (session.onMariaDb() == isMySql || server.isMySql() != isMySql) {
            throw JobFailed.refusal(
                    "Nothing was restored: this backup's binary log can be replayed only by its own kind of server. Restore it to %s://, or restore a scheduled backup"
                            .formatted(method()));
        }
        var _ = MariaDbBinlogs.decoder(server).executable();
    }

    /** Opens the log, which ends before the first transaction that was not committed before {@code until}. */
    InputStream open(StoredDump piece, Optional<Instant> until) throws IOException {
        long end = until.map(Instant::getEpochSecond).orElse(Long.MAX_VALUE);
        return new BinlogEditingStream(
                new Joined(piece.folder(FOLDER).orElseThrow(ShippedBinlog::incomplete), bytes), Long.MAX_VALUE) {
            private boolean isLate;

            @Override
            boolean isFinished() {
                return isLate;
            }

            @Override
            byte[] edit(BinlogEventHead event) throws IOException {
                isLate = event.beginsTransaction() && event.epochSeconds() >= end;
                return isLate ? replace(event, END) : keep(event);
            }
        };
    }

    private static JobFailed incomplete() {
        return new JobFailed("This backup lacks a part of its binary log; nothing was restored. Choose another one");
    }

    /** What a {@link LogAppender} has stored, which is read a group at a time. */
    private static final class Joined extends BlockInputStream {
        private static final int BLOCK_BYTES = 1 << 16;

        private final StoredDump jobs;
        private final long size;
        private final Deque<String> jobNames;
        private final Deque<String> groupNames = new ArrayDeque<>();
        private StoredDump job;
        private InputStream group = InputStream.nullInputStream();
        private long position;

        Joined(StoredDump jobs, long size) {
            this.jobs = jobs;
            this.size = size;
            this.jobNames = new ArrayDeque<>(jobs.folderNames());
            this.job = jobs;
        }

        @Override
        protected byte[] nextBlock() throws IOException {
            byte[] block = group.readNBytes(BLOCK_BYTES);
            while (block.length == 0 && position != size) {
                if (groupNames.isEmpty()) {
                    job = next(jobs, jobNames);
                    groupNames.addAll(job.folderNames());
                }
                group = next(job, groupNames).openAll();
                block = group.readNBytes(BLOCK_BYTES);
            }
            position += block.length;
            return block;
        }

        private StoredDump next(StoredDump parent, Deque<String> names) throws IOException {
            if (names.isEmpty() || PgWalRange.parseFileName(names.getFirst()) != position) {
                throw incomplete();
            }
            return parent.folder(names.removeFirst()).orElseThrow();
        }
    }
}
