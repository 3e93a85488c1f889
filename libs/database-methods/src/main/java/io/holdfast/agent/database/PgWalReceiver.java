package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.RunningProgram;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code pg_receivewal} into a temporary folder, and reads from there. It uses no slot: only stored WAL may be released. It reports
 * no flush position, so that the server never takes it for a synchronous standby.
 */
final class PgWalReceiver implements AutoCloseable {
    /** The receiver pauses when more than this is received but not yet stored. */
    private static final long MAX_BACKLOG_BYTES = 1L << 30;

    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int MAX_DRAIN_POLLS = 100;
    private static final String PARTIAL_SUFFIX = ".partial";

    private final PgClientRunner postgres;
    private final PgWalRange wal;
    private final JobMonitor monitor;
    private final String applicationName;
    private final ScratchFolder folder;
    private @Nullable RunningProgram session;
    private @Nullable RunningProgram receiver;
    private long receivedLsn;

    /**
     * A server's state at one moment.
     *
     * @param flushed a position after all commits up to that time
     */
    record Moment(Instant time, long flushed) {}

    /** @param wal the range already stored; receiving resumes at its end */
    PgWalReceiver(PgClientRunner postgres, PgWalRange wal, UUID job, JobMonitor monitor) throws IOException {
        this.postgres = postgres;
        this.wal = wal;
        this.monitor = monitor;
        this.applicationName = "holdfast_wal_" + job;
        this.receivedLsn = wal.to();
        this.folder =
                new ScratchFolder(postgres.server(), postgres.programs("sh").getLast(), monitor);
    }

    /** Runs a statement that prints one line, in a persistent session. */
    String queryLine(String statement) throws IOException {
        if (session == null) {
            session = postgres.psql(postgres.maintenance()).start(monitor);
            session.send("SET search_path = pg_catalog; SET statement_timeout = 0;"
                    + (postgres.version().atLeast(14) ? " SET idle_session_timeout = 0;\n" : "\n"));
        }
        session.send(statement + ";\n");
        return session.readLine();
    }

    /**
     * Queries the server's position and keeps the receiver running.
     *
     * @param storedLsn the position up to which WAL was consumed
     */
    Moment poll(long storedLsn) throws IOException {
        if (receiver != null && !receiver.isAlive()) {
            receiver.finish();
            throw new JobFailed("The server has closed the WAL stream");
        }
        if (receiver != null && receivedLsn - storedLsn > MAX_BACKLOG_BYTES) {
            receiver.close();
            receiver = null;
        } else if (receiver == null && receivedLsn == storedLsn) {
            receiver = start(storedLsn);
        }
        folder.requireSpace();
        String[] now = queryLine(
                        ("SELECT floor(extract(epoch FROM statement_timestamp())), pg_current_wal_flush_lsn() - '0/0',"
                                        + " (SELECT coalesce(max(write_lsn - '0/0'), 0) FROM pg_stat_replication WHERE application_name = '%s')")
                                .formatted(applicationName))
                .split("\\|", -1);
        receivedLsn = Math.max(receivedLsn, Long.parseLong(now[2]));
        return new Moment(Instant.ofEpochSecond(Long.parseLong(now[0])), Long.parseLong(now[1]));
    }

    /** Waits until WAL beyond the given position has arrived. */
    void awaitMore(long storedLsn) throws IOException {
        long began = System.nanoTime();
        var _ = poll(storedLsn);
        while (receivedLsn <= storedLsn) {
            if (System.nanoTime() - began > STALL_TIMEOUT.toNanos()) {
                throw new JobFailed("No WAL has arrived for " + STALL_TIMEOUT.toMinutes() + " minutes");
            }
            PitrLogs.sleep(POLL_INTERVAL, monitor);
            var _ = poll(storedLsn);
        }
    }

    /** Whether {@code pg_receivewal} has ended by itself. */
    boolean hasEnded() {
        return receiver != null && !receiver.isAlive();
    }

    Path folder() {
        return folder.path();
    }

    /** The position up to which {@link #open} can read, as of the last {@link #poll}. */
    long receivedLsn() {
        return receivedLsn;
    }

    /**
     * Stops the receiver when the server is down and cannot report how much has arrived.
     *
     * @return the position up to which {@link #open} can read, excluding trailing zeros, which a restore adds back
     */
    long drain(long storedLsn) throws IOException {
        RunningProgram running = receiver;
        if (running != null) {
            // A server that shuts down sends the rest of its WAL last.
            for (int poll = 0; running.isAlive() && poll < MAX_DRAIN_POLLS; poll++) {
                PitrLogs.sleep(POLL_INTERVAL, monitor);
            }
            running.close();
        }
        long end = storedLsn;
        while (Files.exists(segmentFile(end))) {
            end = wal.segmentEnd(end);
        }
        if (Files.notExists(Path.of(segmentFile(end) + PARTIAL_SUFFIX))) {
            return end;
        }
        try (InputStream in = new BufferedInputStream(open(end, wal.segmentEnd(end)))) {
            long position = end;
            for (int next = in.read(); next >= 0; next = in.read()) {
                position++;
                end = next == 0 ? end : position;
            }
        } catch (EOFException notBegun) {
            // The receiver had not written that far.
        }
        return end;
    }

    private RunningProgram start(long position) throws IOException {
        // pg_receivewal begins with the newest partial segment of its folder.
        postgres.programs("touch")
                .getLast()
                .and(segmentFile(position) + PARTIAL_SUFFIX)
                .runForText(monitor, "");
        return postgres.client("pg_receivewal", postgres.maintenance())
                .withEnv("PGAPPNAME", applicationName)
                .and("--no-sync", "--status-interval=1", "--no-loop", "--directory=" + folder.path())
                .start(monitor);
    }

    private Path segmentFile(long position) {
        return folder.path().resolve(wal.segmentFileName(position));
    }

    /** The bytes between two positions of one segment. */
    InputStream open(long from, long to) throws IOException {
        InputStream in;
        try {
            in = Files.newInputStream(Path.of(segmentFile(from) + PARTIAL_SUFFIX), LinkOption.NOFOLLOW_LINKS);
        } catch (NoSuchFileException complete) {
            in = Files.newInputStream(segmentFile(from), LinkOption.NOFOLLOW_LINKS);
        }
        in.skipNBytes(from % wal.segmentBytes());
        return ByteStreams.limit(in, to - from);
    }

    /** Removes the complete segments before the one that contains the position. */
    void removeBefore(long position) throws IOException {
        try (Stream<Path> files = Files.list(folder.path())) {
            for (Path file : files.toList()) {
                String name = String.valueOf(file.getFileName());
                if (name.matches("[0-9A-F]{24}") && name.compareTo(wal.segmentFileName(position)) < 0) {
                    Files.delete(file);
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        Stream.concat(Stream.ofNullable(receiver), Stream.ofNullable(session)).forEach(RunningProgram::close);
        folder.close();
    }
}
