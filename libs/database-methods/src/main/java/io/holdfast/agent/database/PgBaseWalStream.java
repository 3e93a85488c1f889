package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.BlockInputStream;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Receives a server's WAL while its base backup is copied, and appends it to the archive. {@code pg_basebackup} cannot stream WAL while it
 * writes to a pipe, and at its end the server has only {@code max_slot_wal_keep_size} of it.
 */
final class PgBaseWalStream implements AutoCloseable {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final int TAR_TRAILER_BYTES = 1024;
    private static final int BLOCK_BYTES = 1 << 16;

    /** A copy without WAL ends only when the server has archived that WAL, if it archives any. */
    private static final String ARCHIVER_HEALTHY_QUERY = """
            SELECT current_setting('archive_mode') = 'off' OR (last_archived_time > coalesce(last_failed_time, '-infinity')
              AND concat(current_setting('archive_command'), current_setting('archive_library', true)) <> '') FROM pg_stat_archiver\
            """;

    private final PgClientRunner postgres;
    private final PgWalSlot slot;
    private final DumpWriter dump;
    private final PgWalRange start;
    private final boolean suppliesWal;
    private final PgWalReceiver receiver;
    private long lastCheckNanos;
    private Optional<PgWalFingerprint> backupEnd = Optional.empty();

    /** @param start the WAL position before the copy */
    PgBaseWalStream(PgClientRunner postgres, PgWalSlot slot, PgWalRange start, DumpWriter dump) throws IOException {
        this.postgres = postgres;
        this.slot = slot;
        this.dump = dump;
        this.start = start;
        this.suppliesWal = postgres.sql(dump.monitor(), ARCHIVER_HEALTHY_QUERY).equals("t");
        this.receiver = new PgWalReceiver(postgres, start, dump.job(), dump.monitor());
        this.lastCheckNanos = System.nanoTime() - CHECK_INTERVAL.toNanos();
    }

    /** Whether this stream supplies the WAL. If not, {@code pg_basebackup} fetches it and this gives only the fingerprint. */
    boolean suppliesWal() {
        return suppliesWal;
    }

    /** Keeps the receiver and the slot alive. To be called before the copy, and often during it. */
    void keepAlive() throws IOException {
        if (System.nanoTime() - lastCheckNanos >= CHECK_INTERVAL.toNanos()) {
            lastCheckNanos = System.nanoTime();
            var _ = receiver.queryLine(slot.renewSql());
            var _ = receiver.poll(receiver.receivedLsn());
        }
    }

    /** Stores the archive of the data folder with its WAL. */
    void add(String name, ExternalProgram archive) throws IOException {
        try (InputStream copy = dump.open(archive);
                InputStream whole = new ArchiveWithWal(copy)) {
            dump.add(name, whole);
        }
    }

    /** The fingerprint at the end of the base backup, after {@link #add}. */
    PgWalFingerprint backupEnd() {
        return backupEnd.orElseThrow();
    }

    /**
     * Waits for the WAL of the finished copy.
     *
     * @return the names of its segments
     */
    private List<String> finish(long backupStart) throws IOException {
        long end = start.segmentStart(receiver.poll(receiver.receivedLsn()).flushed());
        while (receiver.receivedLsn() < end) {
            receiver.awaitMore(receiver.receivedLsn());
        }
        var _ = receiver.queryLine(slot.renewSql());
        PgWalScan scan = new PgWalScan(backupStart, Instant.MAX);
        List<String> segments = new ArrayList<>();
        for (long at = start.segmentStart(backupStart);
                at < end && scan.backupEnd().isEmpty();
                at = start.segmentEnd(at)) {
            scan.read(receiver.open(at, start.segmentEnd(at)));
            segments.add(start.segmentFileName(at));
        }
        backupEnd = scan.backupEnd();
        if (backupEnd.isEmpty()) {
            throw new JobFailed("The WAL of the base backup has " + scan.fault().orElse("no end"));
        }
        return segments;
    }

    private InputStream archiveOf(List<String> segments) throws IOException {
        String names = String.join("\n", segments)
                + (start.timeline() > 1 ? "\n" + PgWalRange.historyFile(start.timeline()) : "");
        return postgres.programs("tar")
                .getLast()
                .inFolder(receiver.folder())
                .and("--create", "--file=-", "--transform=s,^,pg_wal/,", "--files-from=-")
                .openOutput(dump.monitor(), new ByteArrayInputStream(names.getBytes(StandardCharsets.UTF_8)));
    }

    /** The copy, with the archive of the WAL in place of its trailer, so that any tar reads both. */
    private final class ArchiveWithWal extends BlockInputStream {
        private final InputStream copy;
        private final long backupStart;
        private byte[] heldBack;
        private @Nullable InputStream rest;

        ArchiveWithWal(InputStream copy) throws IOException {
            this.copy = copy;
            this.heldBack = copy.readNBytes(TAR_TRAILER_BYTES);
            this.backupStart = PgWalScan.backupStart(heldBack);
        }

        @Override
        protected byte[] nextBlock() throws IOException {
            if (rest == null) {
                keepAlive();
                byte[] block = Arrays.copyOf(heldBack, TAR_TRAILER_BYTES + BLOCK_BYTES);
                int count = copy.readNBytes(block, TAR_TRAILER_BYTES, BLOCK_BYTES);
                heldBack = Arrays.copyOfRange(block, count, count + TAR_TRAILER_BYTES);
                if (count > 0) {
                    return Arrays.copyOf(block, count);
                }
                if (!Arrays.equals(heldBack, new byte[TAR_TRAILER_BYTES])) {
                    throw new JobFailed("pg_basebackup has not ended its archive");
                }
                List<String> segments = finish(backupStart);
                rest = suppliesWal ? archiveOf(segments) : new ByteArrayInputStream(heldBack);
            }
            return rest.readNBytes(BLOCK_BYTES);
        }

        @Override
        public void close() throws IOException {
            if (rest != null) {
                rest.close();
            }
        }
    }

    @Override
    public void close() throws IOException {
        receiver.close();
    }
}
