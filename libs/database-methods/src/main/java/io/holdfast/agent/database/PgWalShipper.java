package io.holdfast.agent.database;

import io.holdfast.agent.piece.Cadence;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.WalSource;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * One job that ships a server's WAL. Each of its pieces has the newest base backup and all WAL since, so none needs another; what
 * earlier pieces have is only referenced, and a {@link LogAppender} adds the rest.
 *
 * <p>A job first rereads the end of the stored WAL from the server, and commits nothing unless the {@link PgWalFingerprint} is
 * the same. Otherwise it asks for a new base backup.
 */
final class PgWalShipper {
    static final String BASE_FOLDER = "base";
    static final String WAL_FOLDER = "wal";

    /** Without new WAL, a checkpoint only extends the recoverable time range. */
    private static final Duration IDLE_CHECKPOINT_INTERVAL = Duration.ofMinutes(1);

    /** The slot retains stored WAL this long, so that DR can resume from its own position after a failover. */
    private static final Duration SLOT_RETENTION = Duration.ofMinutes(5);

    private static final String RESET_MESSAGE =
            "The server was restored or reset, so its WAL does not continue what is stored";

    /** @param position the oldest WAL position needed to resume from this checkpoint */
    private record Stored(long nanos, long position) {}

    private final DumpWriter dump;
    private final JobMonitor monitor;
    private final PgWalSlot slot;
    private final Instant baseEndTime;
    private final LogAppender appender;
    private final Deque<Stored> unreleased = new ArrayDeque<>();
    private final PgWalParser parser = new PgWalParser(this::inspect);
    private final List<PgWalFingerprint> pendingBackupEnds = new ArrayList<>();
    private PgWalRange wal;

    /** The fingerprint at the end of what is stored, in shipped WAL or in the base backup. */
    private PgWalFingerprint tail;

    /** The position up to which the server's WAL was read. */
    private long position;

    private Optional<Instant> coveredUntil = Optional.empty();
    private Instant lastChange = Instant.EPOCH;

    private PgWalShipper(DumpWriter dump, PgWalSlot slot, PgWalRange wal, PgWalFingerprint tail, Instant baseEndTime) {
        this.dump = dump;
        this.monitor = dump.monitor();
        this.slot = slot;
        this.wal = wal;
        this.tail = tail;
        this.position = wal.segmentStart(tail.from());
        this.baseEndTime = baseEndTime;
        this.appender = new LogAppender(dump, WAL_FOLDER);
        unreleased.add(new Stored(System.nanoTime(), position));
    }

    /** @param source for example {@code pgwal://main} */
    static void ship(DatabaseConnectionConfig server, String source, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        PgClientRunner postgres = PgClientRunner.connect(server, monitor, PgClientRunner.MAINTENANCE_DATABASES);
        PgWalSlot slot = PgWalSlot.forClient(postgres, dump.client(), monitor);
        Optional<StoredDump> earlier = dump.previousDump();
        StoredDump base = newestBase(source, earlier, dump);
        PgWalRange wal = PgWalRange.of(base).orElseThrow();
        requireSameTimeline(wal, PgWalRange.current(postgres, monitor), monitor);
        PgWalFingerprint baseEnd = PgWalFingerprint.backupEndsOf(base).stream()
                .findFirst()
                .orElseThrow(() -> requestBaseBackup(
                        "The last base backup is of release 0.3, which cannot show that the WAL continues it",
                        monitor));
        if (!slot.exists()) {
            warnOfLostSlot(slot, monitor);
            slot.createIfAbsent(postgres, monitor);
        }
        dump.reuseFolder(BASE_FOLDER, base);
        dump.addNote(PgDumpArchive.SERVER_VERSION_KEY, postgres.version().toString());
        Optional<PgWalFingerprint> earlierTail = earlier.filter(
                        stored -> PgWalFingerprint.backupEndsOf(stored).contains(baseEnd))
                .flatMap(PgWalFingerprint::tailOf);
        if (earlierTail.isPresent()) {
            carryOverWal(earlier.orElseThrow(), wal.from(), dump);
            wal = wal.withEnd(earlierTail.get().to());
        }
        new PgWalShipper(dump, slot, wal, earlierTail.orElse(baseEnd), PitrLogs.endTime(base)).run(postgres);
    }

    private static StoredDump newestBase(String source, Optional<StoredDump> earlier, DumpWriter dump)
            throws IOException {
        Optional<StoredDump> base = dump.latestDump(WalSource.baseOf(source));
        if (base.flatMap(PgWalRange::of).isEmpty() && earlier.isPresent()) {
            base = earlier.get().folder(BASE_FOLDER);
        }
        return base.filter(found -> PgWalRange.of(found).isPresent())
                .orElseThrow(() -> requestBaseBackup(
                        "This machine has no base backup that was made for shipping and with its current keys",
                        dump.monitor()));
    }

    private static void requireSameTimeline(PgWalRange base, PgWalRange now, JobMonitor monitor) throws JobFailed {
        if (!base.system().equals(now.system())) {
            // It may be an empty replacement for a lost server, so do not request a base backup
            // automatically.
            throw new JobFailed(
                    "This is not the server of the last base backup: it was reinitialised, or upgraded. If it has the right data, back up this client");
        }
        if (base.timeline() != now.timeline() || base.segmentBytes() != now.segmentBytes()) {
            throw requestBaseBackup("The server was restored or promoted, and has another timeline", monitor);
        }
    }

    private static JobFailed requestBaseBackup(String reason, JobMonitor monitor) {
        monitor.requestBaseBackup();
        return new JobFailed(reason + ". WAL is shipped again after a new base backup");
    }

    private static void warnOfLostSlot(PgWalSlot slot, JobMonitor monitor) {
        monitor.warn(
                "The slot %s was dropped, or has reached max_slot_wal_keep_size, and is created again. Under Patroni, list it in ignore_slots"
                        .formatted(slot.name()));
    }

    /** Carries over an earlier piece's WAL from the given position on. */
    private static void carryOverWal(StoredDump earlier, long from, DumpWriter dump) throws IOException {
        new LogAppender(dump, WAL_FOLDER).carryOver(earlier, from);
        PgWalFingerprint.backupEndsOf(earlier).stream()
                .filter(end -> end.from() >= from)
                .forEach(end -> end.noteAsBackupEnd(dump));
    }

    private void run(PgClientRunner postgres) throws IOException {
        try (PgWalReceiver receiver = new PgWalReceiver(postgres, wal.beginningAt(position), dump.job(), monitor)) {
            try {
                requireSameHistory(receiver);
                follow(receiver);
            } catch (PgWalParser.InvalidWal e) {
                throw requestBaseBackup("The server's WAL has " + e.getMessage(), monitor);
            } catch (IOException e) {
                if (coveredUntil.isEmpty()) {
                    // The server's own message may be in any language.
                    throw receiver.hasEnded() && !slot.retains(wal, position, postgres, monitor)
                            ? requestBaseBackup(
                                    "The server no longer has the WAL that follows what is stored, so there is a gap",
                                    monitor)
                            : e;
                }
                monitor.warn("The WAL ends early: " + e.getMessage());
                // After a failure to store, the parser is ahead and cannot go back.
                long end = parser.fingerprint().equals(tail) ? receiver.drain(position) : position;
                while (position < end) {
                    read(receiver, Math.min(end, wal.segmentEnd(position)));
                }
            }
            writeNotes();
        }
    }

    private void requireSameHistory(PgWalReceiver receiver) throws IOException {
        PgWalFingerprint expected = tail;
        if (receiver.poll(position).flushed() < expected.to()) {
            throw requestBaseBackup(RESET_MESSAGE, monitor);
        }
        readUntil(receiver, expected.to());
        if (!parser.fingerprint().equals(expected)) {
            throw requestBaseBackup(RESET_MESSAGE, monitor);
        }
    }

    private void follow(PgWalReceiver receiver) throws IOException {
        Cadence cadence = new Cadence(monitor, Continuous.INTERVAL);
        long committed = -1;
        long committedAt = System.nanoTime();
        while (true) {
            catchUp(receiver);
            if (!cadence.hasNext()) {
                return;
            }
            if (wal.to() != committed || dump.sharesMoments() || hasElapsed(committedAt, IDLE_CHECKPOINT_INTERVAL)) {
                writeNotes();
                dump.checkpoint();
                committed = wal.to();
                committedAt = System.nanoTime();
                advanceSlot(receiver);
            }
            monitor.covers(coveredUntil.orElseThrow());
            if (!receiver.queryLine(slot.renewSql()).equals("0")) {
                warnOfLostSlot(slot, monitor);
            }
            var _ = cadence.next();
        }
    }

    private static boolean hasElapsed(long nanos, Duration span) {
        return System.nanoTime() - nanos >= span.toNanos();
    }

    /** Stores all that the server has flushed by now. */
    private void catchUp(PgWalReceiver receiver) throws IOException {
        PgWalReceiver.Moment goal = receiver.poll(position);
        if (goal.flushed() > position || coveredUntil.isEmpty()) {
            lastChange = goal.time();
        }
        readUntil(receiver, goal.flushed());
        coveredUntil = Optional.of(goal.time());
    }

    private void readUntil(PgWalReceiver receiver, long goal) throws IOException {
        while (position < goal) {
            receiver.awaitMore(position);
            read(receiver, Math.min(Math.min(goal, receiver.receivedLsn()), wal.segmentEnd(position)));
        }
    }

    /** Validates the next bytes, within one segment, and stores them unless an earlier job did. */
    private void read(PgWalReceiver receiver, long end) throws IOException {
        try (InputStream bytes = receiver.open(position, end)) {
            bytes.transferTo(parser);
        }
        if (end > wal.to()) {
            append(receiver, end);
            tail = parser.fingerprint();
            pendingBackupEnds.forEach(backupEnd -> backupEnd.noteAsBackupEnd(dump));
        }
        pendingBackupEnds.clear();
        position = end;
        receiver.removeBefore(end);
    }

    private void inspect(PgWalRecord record) throws PgWalParser.InvalidWal {
        if (record.kind() == PgWalRecord.Kind.BACKUP_END) {
            pendingBackupEnds.add(parser.fingerprint());
        } else if (record.kind() == PgWalRecord.Kind.TRANSACTION_END) {
            // What is read after the server has stopped gets no moment of its own.
            lastChange = coveredUntil.filter(lastChange::isBefore).orElse(lastChange);
        } else if (record.kind() == PgWalRecord.Kind.PARAMETER_CHANGE && record.setsMinimalLevel()) {
            throw new PgWalParser.InvalidWal("a time with wal_level = minimal, which cannot be replayed");
        }
    }

    private void append(PgWalReceiver receiver, long end) throws IOException {
        try (InputStream bytes = receiver.open(wal.to(), end)) {
            if (appender.append(wal.to(), bytes) != end - wal.to()) {
                appender.remove(wal.to());
                throw new JobFailed("pg_receivewal has written less than the server says");
            }
        }
        wal = wal.withEnd(end);
    }

    private void writeNotes() {
        dump.addNote(PgWalRange.NOTE_KEY, wal.text());
        dump.addNote(PgWalFingerprint.TAIL_KEY, tail.text());
        dump.addNote(PitrLogs.END_TIME_KEY, coveredUntil.orElseThrow().toString());
        dump.setCoverage(new Coverage(baseEndTime, coveredUntil.orElseThrow()), lastChange);
    }

    /** Advances the slot past WAL stored {@link #SLOT_RETENTION} ago, or further to stay within a quarter of the slot's limit. */
    private void advanceSlot(PgWalReceiver receiver) throws IOException {
        unreleased.add(new Stored(System.nanoTime(), tail.from()));
        long released = Math.min(tail.from(), wal.to() - slot.limitBytes() / 4);
        while (!unreleased.isEmpty() && hasElapsed(unreleased.getFirst().nanos(), SLOT_RETENTION)) {
            released = Math.max(released, unreleased.removeFirst().position());
        }
        if (released > 0) {
            var _ = receiver.queryLine(slot.releaseSql(released));
        }
    }
}
