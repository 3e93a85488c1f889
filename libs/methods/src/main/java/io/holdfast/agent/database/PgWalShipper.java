package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.WalSource;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * One job that ships a server's WAL. Each of its pieces has the newest base backup and all WAL since, so none needs another; what
 * earlier pieces have is only referenced. WAL is appended as files {@code wal/JOB/GROUP/POSITION}, so that a checkpoint sends each
 * byte once, and rewrites only small folders.
 */
final class PgWalShipper {
    static final String BASE = "base";
    static final String WAL = "wal";

    private static final Duration LENGTH = Duration.ofHours(1);
    private static final Duration CHECKPOINT_EVERY = Duration.ofSeconds(4);

    /** Without new WAL, a checkpoint only extends the time that can be named. */
    private static final Duration IDLE_CHECKPOINT_EVERY = Duration.ofMinutes(1);

    /** The slot keeps stored WAL this long: after a failover, DR goes on from what it has got. */
    private static final Duration KEPT = Duration.ofMinutes(5);

    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration STALLED = Duration.ofMinutes(2);
    private static final int FILES_PER_GROUP = 32;

    private record Stored(long nanos, long position) {}

    private final DumpWriter dump;
    private final JobMonitor monitor;
    private final PgWalSlot slot;
    private final Instant baseEnded;
    private final String jobFolder;
    private final Deque<Stored> unreleased = new ArrayDeque<>();
    private PgWalRange wal;
    private Optional<Instant> covered = Optional.empty();
    private String group = "";
    private int files;

    private PgWalShipper(DumpWriter dump, PgWalSlot slot, PgWalRange wal, Instant baseEnded) {
        this.dump = dump;
        this.monitor = dump.monitor();
        this.slot = slot;
        this.wal = wal;
        this.baseEnded = baseEnded;
        this.jobFolder = PgWalRange.name(wal.to());
        unreleased.add(new Stored(System.nanoTime(), wal.to()));
    }

    /** @param source as {@code pgwal://main} */
    static void ship(DatabaseConnectionConfig server, String source, DumpWriter dump)
            throws IOException {
        JobMonitor monitor = dump.monitor();
        PgClientRunner postgres =
                PgClientRunner.connect(server, monitor, PgClientRunner.MAINTENANCE);
        Optional<StoredDump> earlier = dump.before();
        Optional<StoredDump> base =
                dump.newest(WalSource.baseOf(source)).filter(d -> PgWalRange.of(d).isPresent());
        if (base.isEmpty() && earlier.isPresent()) {
            base = earlier.get().folder(BASE);
        }
        PgWalSlot slot = PgWalSlot.check(postgres, dump.client(), monitor);
        PgWalRange start =
                base.flatMap(PgWalRange::of)
                        .orElseThrow(() -> needsBase("There is no base backup to begin with"));
        if (!start.isOfSameHistory(
                PgWalRange.parse(postgres.sql(monitor, PgWalRange.NOW)).orElseThrow())) {
            throw needsBase("The last base backup is of another server or timeline");
        }
        slot.create(postgres, monitor);
        dump.keepFolder(BASE, base.orElseThrow());
        dump.note(PgDumpArchive.SERVER_VERSION, postgres.version().toString());
        PgWalRange stored = earlier.isEmpty() ? start : keep(earlier.get(), start, dump);
        try (PgWalReceiver receiver = new PgWalReceiver(postgres, stored, dump.job(), monitor)) {
            new PgWalShipper(dump, slot, stored, PitrLogs.taken(base.orElseThrow())).run(receiver);
        }
    }

    private static JobFailed needsBase(String why) {
        return new JobFailed(why + ". Back up this client, and its WAL is shipped from then on");
    }

    /** Takes over the WAL of an earlier piece, from the start of the base backup on. @return what the dump has now */
    private static PgWalRange keep(StoredDump earlier, PgWalRange start, DumpWriter dump)
            throws IOException {
        Optional<PgWalRange> had =
                PgWalRange.of(earlier)
                        .filter(start::isOfSameHistory)
                        .filter(r -> r.from() <= start.from() && start.from() < r.to());
        Optional<StoredDump> jobs = earlier.folder(WAL);
        if (had.isEmpty() || jobs.isEmpty()) {
            return start;
        }
        List<String> names = jobs.get().folderNames();
        for (int i = 0; i < names.size(); i++) {
            if (i + 1 == names.size() || PgWalRange.position(names.get(i + 1)) > start.from()) {
                dump.folder(WAL)
                        .keepFolder(names.get(i), jobs.get().folder(names.get(i)).orElseThrow());
            }
        }
        return start.until(had.get().to());
    }

    private void run(PgWalReceiver receiver) throws IOException {
        try {
            follow(receiver);
        } catch (IOException e) {
            if (covered.isEmpty()) {
                throw String.valueOf(e.getMessage()).contains("has already been removed")
                        ? needsBase(
                                "The server has removed WAL that was not stored, so there is a gap")
                        : e;
            }
            monitor.warn("The WAL ends early: " + e.getMessage());
            for (long end = receiver.drain(wal.to()); wal.to() < end; ) {
                append(receiver, Math.min(end, wal.segmentEnd(wal.to())));
            }
        }
        describe();
    }

    private void follow(PgWalReceiver receiver) throws IOException {
        long began = System.nanoTime();
        long committed = -1;
        long committedAt = began;
        while (true) {
            boolean last = monitor.isFinishing() || since(began, LENGTH);
            catchUp(receiver);
            if (last) {
                return;
            }
            if (wal.to() != committed || since(committedAt, IDLE_CHECKPOINT_EVERY)) {
                describe();
                dump.checkpoint();
                committed = wal.to();
                committedAt = System.nanoTime();
                release(receiver);
            }
            monitor.covers(covered.orElseThrow());
            long paused = System.nanoTime();
            while (!monitor.isFinishing() && !since(paused, CHECKPOINT_EVERY)) {
                PitrLogs.pause(POLL, monitor);
            }
        }
    }

    private static boolean since(long nanos, Duration span) {
        return System.nanoTime() - nanos >= span.toNanos();
    }

    /** Stores all that the server has flushed by now. */
    private void catchUp(PgWalReceiver receiver) throws IOException {
        PgWalReceiver.Moment goal = receiver.poll(wal.to());
        if (goal.flushed() < wal.to()) {
            throw needsBase("The server was reset to an earlier state");
        }
        long moved = System.nanoTime();
        while (wal.to() < goal.flushed()) {
            long end =
                    Math.min(
                            Math.min(goal.flushed(), receiver.received()),
                            wal.segmentEnd(wal.to()));
            if (end > wal.to()) {
                append(receiver, end);
                moved = System.nanoTime();
            } else if (since(moved, STALLED)) {
                throw new JobFailed("No WAL has arrived for " + STALLED.toMinutes() + " minutes");
            } else {
                PitrLogs.pause(POLL, monitor);
            }
            var _ = receiver.poll(wal.to());
        }
        covered = Optional.of(goal.time());
    }

    private void append(PgWalReceiver receiver, long end) throws IOException {
        DumpWriter job = dump.folder(WAL).folder(jobFolder);
        String name = PgWalRange.name(wal.to());
        if (files++ % FILES_PER_GROUP == 0) {
            job.closeFolder(group);
            group = name;
        }
        try (InputStream bytes = receiver.open(wal.to(), end)) {
            if (job.folder(group).add(name, bytes) != end - wal.to()) {
                job.folder(group).remove(name);
                throw new JobFailed("pg_receivewal has written less than the server says");
            }
        }
        wal = wal.until(end);
        receiver.removeBefore(end);
    }

    private void describe() {
        dump.note(PgWalRange.NOTE, wal.text());
        dump.note(PitrLogs.TAKEN, covered.orElseThrow().toString());
        dump.covers(new WalSource.Coverage(baseEnded, covered.orElseThrow()));
    }

    /** Advances the slot to what was stored a while ago, and sooner if that would take a quarter of its limit. */
    private void release(PgWalReceiver receiver) throws IOException {
        unreleased.add(new Stored(System.nanoTime(), wal.to()));
        long position = 0;
        while (!unreleased.isEmpty()
                && (since(unreleased.getFirst().nanos(), KEPT)
                        || wal.to() - unreleased.getFirst().position() > slot.limitBytes() / 4)) {
            position = unreleased.removeFirst().position();
        }
        if (position > 0) {
            var _ =
                    receiver.ask(
                            slot.release(Math.max(position, wal.to() - slot.limitBytes() / 4)));
        }
    }
}
