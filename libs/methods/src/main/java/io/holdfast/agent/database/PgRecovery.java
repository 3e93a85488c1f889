package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Lets a private server replay the WAL of a restored data folder, and stops it again. */
final class PgRecovery {
    private static final Duration POLL = Duration.ofMillis(200);

    /** The private server talks to nobody, whatever the folder's own settings say. */
    private static final List<String> PRIVATE =
            List.of(
                    "config_file=/dev/null",
                    "listen_addresses=",
                    "port=5432",
                    "ssl=off",
                    "hot_standby=off",
                    "archive_mode=off",
                    "logging_collector=off",
                    "lc_messages=C",
                    "max_prepared_transactions=1000");

    private static final Pattern CHECKPOINT =
            Pattern.compile("Latest checkpoint location: +([0-9A-F]{1,8})/([0-9A-F]{1,8})");

    private final DatabaseConnectionConfig server;
    private final Path folder;
    private final PgVersion version;
    private final JobMonitor monitor;
    private volatile boolean endedBeforeTarget;

    PgRecovery(
            DatabaseConnectionConfig server, Path folder, PgVersion version, JobMonitor monitor) {
        this.server = server;
        this.folder = folder;
        this.version = version;
        this.monitor = monitor;
    }

    /** The server program. Only the major version that wrote a data folder can open it. */
    static ExternalProgram serverProgram(
            DatabaseConnectionConfig server, PgVersion version, JobMonitor monitor)
            throws IOException {
        ExternalProgram postgres = PgProgramLocator.best(server, "postgres", version);
        String found;
        try {
            PgVersion installed = PgVersion.of(postgres, monitor);
            if (installed.equals(version)) {
                return postgres;
            }
            found = "This client has " + installed;
        } catch (JobFailed e) {
            found = e.getMessage();
        }
        throw new JobFailed(
                "This backup needs the server programs of PostgreSQL %s. Install them, or name their folder as 'programs' in %s. %s"
                        .formatted(version, server.file(), found));
    }

    /**
     * Recovers up to a moment, or else to the end of the folder's WAL.
     *
     * @param shipped the folder's WAL, if it was shipped: that need not have a commit after the moment
     */
    void run(Optional<Instant> until, Optional<PgWalRange> shipped, RestoreUndoLog restore)
            throws IOException {
        try {
            replay(until, restore);
            if (until.isPresent()) {
                return;
            }
        } catch (JobFailed e) {
            if (shipped.isEmpty() || !endedBeforeTarget) {
                throw e;
            }
            monitor.say("wal", "nothing was committed after that moment, so all of the WAL counts");
            replay(Optional.empty(), restore);
        }
        if (shipped.isPresent()) {
            requireReplayed(shipped.get());
        }
    }

    /** A server takes a record that it cannot read for the end of the WAL. Only the last record may be incomplete. */
    private void requireReplayed(PgWalRange wal) throws IOException {
        String control =
                PgProgramLocator.best(server, "pg_controldata", version)
                        .and("-D", folder.toString())
                        .text(monitor, "");
        Matcher end = CHECKPOINT.matcher(control);
        long position =
                end.find()
                        ? Long.parseLong(end.group(1), 16) << 32 | Long.parseLong(end.group(2), 16)
                        : 0;
        if (position + wal.segmentBytes() < wal.to()) {
            monitor.warn(
                    "The server has stopped replaying %d MB before the end of the stored WAL, so its last transactions may be missing; the lines above say why"
                            .formatted((wal.to() - position) >> 20));
        }
    }

    private void replay(Optional<Instant> until, RestoreUndoLog restore) throws IOException {
        String sockets = PgBaseBackupMethod.run(server, monitor, "mktemp", "--directory");
        restore.atEnd(
                "Folder " + sockets,
                lasting -> PgBaseBackupMethod.run(server, lasting, "rm", "--recursive", sockets));
        List<String> settings = new ArrayList<>(PRIVATE);
        settings.addAll(
                List.of(
                        "data_directory=" + folder,
                        "hba_file=" + folder.resolve("pg_hba.conf"),
                        "ident_file=" + folder.resolve("pg_ident.conf"),
                        "unix_socket_directories=" + sockets));
        if (version.atLeast(10)) {
            settings.add("max_logical_replication_workers=0");
        }
        if (version.atLeast(15)) {
            settings.add("log_startup_progress_interval=0"); // only its first lines are read
        }
        // Without a moment, all WAL is replayed: a standby's may end before any recovery target.
        List<String> target =
                new ArrayList<>(
                        List.of(
                                "restore_command=false",
                                "recovery_target_inclusive=off",
                                "recovery_target_action=promote"));
        until.ifPresent(
                time -> target.add("recovery_target_time=" + time.toString().replace("Z", "+00")));
        // The server removes this file when it has recovered. Before 12, it holds the target.
        Path signal = folder.resolve(version.atLeast(12) ? "recovery.signal" : "recovery.conf");
        StringBuilder content = new StringBuilder();
        if (version.atLeast(12)) {
            settings.addAll(target);
            settings.add("recovery_target_timeline=current");
        } else {
            target.forEach(setting -> content.append(setting.replace("=", "='")).append("'\n"));
        }
        PgBaseBackupMethod.writer(server, signal).text(monitor, content.toString());
        PgBaseBackupMethod.run(
                server, monitor, "rm", "--force", folder.resolve("standby.signal").toString());
        JobMonitor listening =
                new JobMonitor((_, who, line) -> {
                    if (line.contains("recovery ended before configured recovery target")) {
                        endedBeforeTarget = true;
                    }
                    monitor.say(who, line);
                });
        listening.allowSilence(monitor.silence());
        try (RunningProgram postgres =
                serverProgram(server, version, monitor)
                        .and("-D", folder.toString())
                        .and(settings.stream().map(setting -> "--" + setting).toList())
                        .start(listening)) {
            while (Files.exists(signal) || !accepts(sockets)) {
                if (!postgres.isAlive()) {
                    postgres.finish();
                    throw new JobFailed(
                            "The server has stopped before it had recovered; the job's log says why");
                }
                PitrLogs.pause(POLL, monitor);
            }
            PgProgramLocator.best(server, "pg_ctl", version)
                    .and("stop", "--mode=fast", "-W", "-D", folder.toString())
                    .text(monitor, "");
            postgres.finish();
        }
    }

    private boolean accepts(String sockets) throws IOException {
        ExternalProgram probe = PgProgramLocator.best(server, "pg_isready", version);
        var _ = probe.file(); // a missing program must not count as "not yet"
        try {
            probe.and("--host=" + sockets, "--port=5432").text(monitor, "");
            return true;
        } catch (JobFailed notYet) {
            return false;
        }
    }
}
