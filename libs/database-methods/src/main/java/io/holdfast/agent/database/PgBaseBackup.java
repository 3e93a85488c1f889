package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Takes a base backup of a PostgreSQL server, and adds the WAL that it has archived since the previous one. */
final class PgBaseBackup {
    /** The data folder of a server without tablespaces. */
    static final String BASE_ARCHIVE = "base.tar";

    /**
     * The data folder of a server with tablespaces. The name hides it from 0.2 agents, whose recovery would write into the
     * original's tablespaces.
     */
    static final String BASE_WITH_TABLESPACES = "data.tar";

    /** The stream of a tablespace, by its oid. */
    static final Pattern TABLESPACE_ARCHIVE = Pattern.compile("(\\d+)\\.tar");

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Gives the server two minutes to archive its last segment. */
    private static final int MAX_ARCHIVE_POLLS = 600;

    /** Writes a commit record: recovery stops at a target time only if it finds a later commit. */
    private static final String FORCE_COMMIT_SQL = "DO $$ BEGIN PERFORM txid_current(); END $$; ";

    private PgBaseBackup() {}

    static void backUp(String name, DatabaseConnectionConfig server, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        PgClientRunner postgres = PgClientRunner.connect(server, monitor, PgClientRunner.MAINTENANCE_DATABASES);
        Optional<Path> archive =
                dump.shipsWal() && server.get("logs").isEmpty() ? Optional.empty() : walArchive(postgres, monitor);
        String position = archive.isEmpty()
                ? ""
                : postgres.sql(
                        monitor,
                        FORCE_COMMIT_SQL
                                + "SELECT system_identifier || ',' || pg_walfile_name(pg_current_wal_lsn()) FROM pg_control_system()");
        Optional<PgWalSlot> slot = dump.shipsWal() ? prepareShipping(postgres, dump) : Optional.empty();
        List<String> tablespaces = tablespaceStreams(postgres, monitor);
        if (slot.isPresent()) {
            copyForShipping(postgres, slot.get(), tablespaces, dump);
        } else {
            copyUnderTemporarySlot(postgres, tablespaces, dump);
        }
        // The list decides which archives are stored.
        if (!tablespaces.equals(tablespaceStreams(postgres, monitor))) {
            throw new JobFailed("A tablespace was created or dropped during the backup. Run it again");
        }
        dump.addNote(PgDumpArchive.SERVER_VERSION_KEY, postgres.version().toString());
        PgServerFolder.note(name, postgres, dump);
        PgRestoredConfig.reportRestore(postgres, monitor);
        PgStoredConfig.backUp(postgres, dump);
        PgDatabaseCheck.recordLocales(postgres, dump);
        PitrLogs.Clock clock = () -> postgres.sql(monitor, "SELECT floor(extract(epoch FROM clock_timestamp()))");
        if (slot.isPresent()) {
            PitrLogs.recordEndTime(dump, clock);
        }
        if (archive.isPresent()) {
            PitrLogs.add(dump, position, clock, (from, logs) -> {
                if (!dump.previousDump().orElseThrow().names().containsAll(tablespaceStreams(postgres, monitor))) {
                    throw new JobFailed("a tablespace was created in between");
                }
                addWal(postgres, archive.get(), from, logs);
            });
        }
    }

    /**
     * Creates the slot that retains the server's WAL.
     *
     * @return empty, with a warning, on failure
     */
    private static Optional<PgWalSlot> prepareShipping(PgClientRunner postgres, DumpWriter dump) throws IOException {
        try {
            PgWalSlot slot = PgWalSlot.forClient(postgres, dump.client(), dump.monitor());
            slot.createIfAbsent(postgres, dump.monitor());
            return Optional.of(slot);
        } catch (JobFailed e) {
            dump.monitor().warn("No WAL is shipped after this base backup. " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the folder of archived WAL; empty, with the reason logged, if this backup cannot include any. */
    private static Optional<Path> walArchive(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        Path settings = postgres.server().file();
        Optional<Path> archive = postgres.server().get("logs").map(Path::of);
        if (archive.isEmpty()) {
            monitor.say("logs", "none are kept: " + settings + " names no folder of archived WAL");
        } else if (postgres.isStandby(monitor)) {
            monitor.warn(
                    "The base backup is complete, but has no logs for --until: this server is a standby. Back up its primary, or remove 'logs' from "
                            + settings);
        } else if (!postgres.version().atLeast(10)) {
            monitor.warn(
                    "The base backup is complete, but has no logs for --until: they need PostgreSQL 10. Remove 'logs' from "
                            + settings);
        } else {
            return archive;
        }
        return Optional.empty();
    }

    private static List<String> tablespaceStreams(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        return postgres.sql(
                        monitor,
                        "SELECT oid || '.tar' FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global') ORDER BY oid")
                .lines()
                .toList();
    }

    private static void copy(
            PgClientRunner postgres, List<String> tablespaces, Optional<PgBaseWalStream> wal, DumpWriter dump)
            throws IOException {
        JobMonitor monitor = dump.monitor();
        ExternalProgram tool = postgres.programs("pg_basebackup").getFirst();
        ExternalProgram backup = postgres.withConnection(tool, postgres.maintenance())
                .withEnv("PGOPTIONS", "-c client_min_messages=warning")
                .and("--format=tar", "--checkpoint=fast")
                .and(wal.filter(PgBaseWalStream::suppliesWal).isPresent() ? "-Xnone" : "-Xfetch")
                .and(PgVersion.of(tool, monitor).atLeast(13) ? List.of("--no-manifest", "--no-sync") : List.of());
        if (tablespaces.isEmpty()) {
            addDataFolder(BASE_ARCHIVE, backup.and("--pgdata=-"), wal, dump);
        } else {
            copyThroughDisk(postgres, backup, tablespaces, wal, dump);
        }
    }

    private static void addDataFolder(
            String name, ExternalProgram archive, Optional<PgBaseWalStream> wal, DumpWriter dump) throws IOException {
        if (wal.isPresent()) {
            wal.get().add(name, archive);
        } else {
            dump.add(name, archive);
        }
    }

    /** Falls back to a plain copy if the WAL receiver cannot run, for example for lack of scratch space or WAL senders. */
    private static void copyForShipping(
            PgClientRunner postgres, PgWalSlot slot, List<String> tablespaces, DumpWriter dump) throws IOException {
        PgWalRange start = PgWalRange.current(postgres, dump.monitor());
        PgWalFingerprint end;
        try (PgBaseWalStream wal = new PgBaseWalStream(postgres, slot, start, dump)) {
            wal.keepAlive();
            copy(postgres, tablespaces, Optional.of(wal), dump);
            end = wal.backupEnd();
        } catch (JobFailed e) {
            dump.monitor().warn("The copy begins again, and no shipped WAL will build on it. " + e.getMessage());
            copyUnderTemporarySlot(postgres, tablespaces, dump);
            return;
        }
        end.noteAsBackupEnd(dump);
        dump.addNote(PgWalRange.NOTE_KEY, start.beginningAt(end.from()).text());
    }

    /** The WAL that makes the copy consistent is fetched at its end: a slot keeps it until then. */
    private static void copyUnderTemporarySlot(PgClientRunner postgres, List<String> tablespaces, DumpWriter dump)
            throws IOException {
        try (RunningProgram slot = postgres.psql(postgres.maintenance()).start(dump.monitor())) {
            if (postgres.version().atLeast(10)) {
                slot.send("SELECT 1 FROM pg_create_physical_replication_slot('holdfast_"
                        + dump.job().toString().substring(24)
                        + "', true, true);\n");
                var _ = slot.readLine();
            }
            copy(postgres, tablespaces, Optional.empty(), dump);
            slot.finish();
        }
    }

    /** {@code pg_basebackup} writes several archives only as files. */
    private static void copyThroughDisk(
            PgClientRunner postgres,
            ExternalProgram backup,
            List<String> tablespaces,
            Optional<PgBaseWalStream> wal,
            DumpWriter dump)
            throws IOException {
        JobMonitor monitor = dump.monitor();
        try (ScratchFolder folder = new ScratchFolder(
                        postgres.server(), postgres.programs("sh").getLast(), monitor);
                RunningProgram copying = backup.and("--pgdata=" + folder.path()).start(monitor)) {
            monitor.say("tablespaces", "the server is copied to " + folder.path() + " first");
            while (copying.isAlive()) {
                folder.requireSpace();
                if (wal.isPresent()) {
                    wal.get().keepAlive();
                }
                PitrLogs.sleep(POLL_INTERVAL, monitor);
            }
            copying.finish();
            ExternalProgram cat = postgres.programs("cat").getLast().inFolder(folder.path());
            addDataFolder(BASE_WITH_TABLESPACES, cat.and(BASE_ARCHIVE), wal, dump);
            for (String tablespace : tablespaces) {
                dump.add(tablespace, cat.and(tablespace));
            }
        }
    }

    private static void addWal(PgClientRunner postgres, Path archive, String position, DumpWriter logs)
            throws IOException {
        JobMonitor monitor = logs.monitor();
        String[] now = postgres.sql(
                        monitor,
                        FORCE_COMMIT_SQL
                                + "SELECT system_identifier, pg_walfile_name(pg_switch_wal()), bytes_per_wal_segment FROM pg_control_system(), pg_control_init()")
                .split("\\|", -1);
        String last = now[1];
        long segmentBytes = Long.parseLong(now[2]);
        if (!position.matches(now[0] + "," + last.substring(0, 8) + "[0-9A-F]{16}")) {
            throw new JobFailed("that backup came from another server or timeline");
        }
        for (int i = 0; archive.resolve(last).toFile().length() != segmentBytes; i++) {
            if (i == MAX_ARCHIVE_POLLS) {
                throw new JobFailed("the server does not archive its WAL to " + archive + ", uncompressed");
            }
            PitrLogs.sleep(POLL_INTERVAL, monitor);
        }
        long segmentsPerLogId = (1L << 32) / segmentBytes;
        for (long n = segmentNumber(position.split(",", -1)[1], segmentsPerLogId);
                n <= segmentNumber(last, segmentsPerLogId);
                n++) {
            String name = "%s%08X%08X".formatted(last.substring(0, 8), n / segmentsPerLogId, n % segmentsPerLogId);
            if (archive.resolve(name).toFile().length() != segmentBytes) {
                throw new JobFailed(
                        "%s lacks the segment %s. Keep WAL there until the next backup".formatted(archive, name));
            }
            try (InputStream in = Files.newInputStream(archive.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
                logs.add(name, in);
            }
        }
    }

    private static long segmentNumber(String segment, long segmentsPerLogId) {
        return Long.parseLong(segment, 8, 16, 16) * segmentsPerLogId + Long.parseLong(segment, 16, 24, 16);
    }
}
