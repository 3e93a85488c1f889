package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lets a private server replay the WAL of a restored data folder, stops it, and checks the result. */
final class PgRecovery {
    /** While this file exists, the folder is in recovery. From version 12 on. */
    static final String SIGNAL_FILE = "recovery.signal";

    private static final String STANDBY_SIGNAL_FILE = "standby.signal";

    /** Tells the private server from others, by its command line. */
    static final String MARK = "cluster_name=holdfast-replay";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /** More than a server's own failovers add, so that a restored server can be told from a promoted standby. */
    static final int MIN_SKIPPED_TIMELINES = 1_000;

    /** Two restores take the same timeline once in so many. A later recovery across the gap runs its restore_command for each. */
    private static final int MAX_SKIPPED_TIMELINES = 100_000;

    /** A position that no WAL reaches. */
    private static final String NEVER = "FFFFFFFF/FFFFFFFF";

    private static final int POLLS_PER_PROMOTION_REQUEST = 10;

    private static final int DEFAULT_MIN_WAL_MEGABYTES = 80;
    private static final int DEFAULT_MAX_WAL_MEGABYTES = 1024;

    /** The control file does not say how many replication origins a server has, and with too few it does not start. */
    private static final int MAX_ORIGINS = 2_000;

    /** Keeps the temporary server off the network and disables its background work. */
    private static final List<String> ISOLATION_SETTINGS = List.of(
            MARK,
            "config_file=/dev/null",
            "ident_file=/dev/null",
            "listen_addresses=",
            "port=5432",
            "hot_standby=off",
            "autovacuum=off",
            "lc_messages=C");

    /** A line of a timeline's history file: the parent timeline, and the position at which it was left. */
    private static final Pattern HISTORY_LINE = Pattern.compile("(?m)^\\d+\\t(" + PgWalRange.LSN_REGEX + ")\\t");

    private final PgDataFolder folder;
    private final PgVersion version;
    private final JobMonitor monitor;
    private final ExternalProgram postgres;
    private final List<String> requiredSettings;
    private final Optional<String> preload;

    /** @param preload the library of an extension that the replay needs */
    PgRecovery(PgDataFolder folder, PgServerLimits limits, Optional<String> preload) throws IOException {
        this.folder = folder;
        this.version = folder.version();
        this.monitor = folder.monitor();
        this.postgres = serverProgram(folder.server(), version, monitor);
        this.requiredSettings =
                requiredSettings(limits, folder.readControlData(version).segmentBytes());
        this.preload = preload;
    }

    /** The server program. Only the major version that wrote a data folder can open it. */
    static ExternalProgram serverProgram(DatabaseConnectionConfig server, PgVersion version, JobMonitor monitor)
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

    /** The settings beyond the defaults that any server of this folder needs, as {@code name=value}. */
    List<String> requiredSettings() {
        return requiredSettings;
    }

    private static List<String> requiredSettings(PgServerLimits limits, long segmentBytes) {
        List<String> settings = new ArrayList<>(limits.settings());
        long twoSegments = 2 * segmentBytes >> 20;
        if (twoSegments > DEFAULT_MIN_WAL_MEGABYTES) {
            settings.add("min_wal_size=" + twoSegments + "MB");
        }
        if (twoSegments > DEFAULT_MAX_WAL_MEGABYTES) {
            settings.add("max_wal_size=" + twoSegments + "MB");
        }
        return settings;
    }

    private List<String> commonSettings() {
        List<String> settings = new ArrayList<>(ISOLATION_SETTINGS);
        settings.addAll(requiredSettings);
        settings.add("data_directory=" + folder.path());
        settings.add(
                (version.atLeast(18) ? "max_active_replication_origins=" : "max_replication_slots=") + MAX_ORIGINS);
        if (version.atLeast(10)) {
            settings.addAll(List.of("max_worker_processes=0", "max_logical_replication_workers=0"));
        }
        if (version.atLeast(14)) {
            // The default opens each file for writing, which copies all of them on an overlay.
            settings.add("recovery_init_sync_method=syncfs");
        }
        if (version.atLeast(15)) {
            settings.add("log_startup_progress_interval=0"); // only the log's first lines are read
        }
        preload.ifPresent(library -> settings.add("shared_preload_libraries=" + library));

        return settings;
    }

    /**
     * Replays the WAL, and leaves the folder in recovery. From version 13 on, a server fails if the WAL ends before the target.
     *
     * @param target the last record to replay; empty for a standby's backup, whose WAL has no record at which to stop
     */
    void follow(Optional<PgWalPosition> target, RestoreUndoLog undo) throws IOException {
        if (target.isEmpty()) {
            folder.write(signalFile(), "");
            return;
        }
        List<String> recovery = List.of(
                "recovery_target_action=shutdown",
                targetSetting(target.get()),
                "recovery_target_timeline=current",
                "restore_command=false",
                "wal_recycle=off");
        folder.run("rm", "--force", folder.path().resolve(STANDBY_SIGNAL_FILE));
        try (RunningProgram running = start(recovery, createSocketFolder(undo))) {
            while (running.isAlive()) {
                PitrLogs.sleep(POLL_INTERVAL, monitor);
            }
            running.finish();
        }
    }

    private static String targetSetting(PgWalPosition target) {
        return "recovery_target_lsn=" + PgWalRange.formatLsn(target.start());
    }

    /**
     * Replays the WAL, and ends the recovery on a new timeline.
     *
     * @param target the last record to replay; empty for all WAL of a base backup
     */
    void promote(Optional<PgWalPosition> target, RestoreUndoLog undo) throws IOException {
        PgDataFolder.Control control = folder.readControlData(version);
        long parent = Math.max(
                control.number("Latest checkpoint's TimeLineID"), control.number("Min recovery ending loc's timeline"));
        long decoy = writeDecoyHistory(parent);
        List<String> recovery =
                new ArrayList<>(List.of("recovery_target_action=promote", "recovery_target_timeline=" + decoy));
        target.map(PgRecovery::targetSetting).ifPresent(recovery::add);
        // Only a standby needs no restore_command, which would run for each skipped timeline.
        if (version.atLeast(12)) {
            folder.write(folder.path().resolve(STANDBY_SIGNAL_FILE), "");
            recovery.add("recovery_end_command=rm -f " + SIGNAL_FILE);
        } else {
            recovery.add("standby_mode=on");
        }
        String socketFolder = createSocketFolder(undo);
        ExternalProgram pgCtl = PgProgramLocator.best(folder.server(), "pg_ctl", version)
                .and("-W", "-D", folder.path().toString());
        try (RunningProgram running = start(recovery, socketFolder)) {
            for (long polls = 1; Files.exists(signalFile()) || !acceptsConnections(socketFolder); polls++) {
                if (!running.isAlive()) {
                    running.finish();
                    throw new JobFailed("The server has stopped before it had recovered; the job's log says why");
                }
                if (polls % POLLS_PER_PROMOTION_REQUEST == 0) {
                    requestPromotion(pgCtl);
                }
                PitrLogs.sleep(POLL_INTERVAL, monitor);
            }
            pgCtl.and("--mode=fast", "stop").runForText(monitor, "");
            running.finish();
        }
        long timeline = folder.readControlData(version).number("Latest checkpoint's TimeLineID");
        folder.run(
                "sed", "--in-place", "\\,%s,d; s/^%d\\t/%d\\t/".formatted(NEVER, decoy, parent), historyFile(timeline));
        folder.run("rm", "--force", historyFile(decoy), folder.path().resolve("promote"));
        folder.run("sync", historyFile(timeline), folder.walFolder());
        // The private server archives nothing, and no archive's WAL can be replayed without this
        // file.
        folder.run(
                "touch", folder.walFolder().resolve("archive_status/" + PgWalRange.historyFile(timeline) + ".ready"));
        if (target.isPresent()) {
            requireReached(target.get(), timeline);
        }
        // The copy would archive its truncated segments over those of the original.
        folder.run(
                "find",
                folder.walFolder(),
                "-type",
                "f",
                "-name",
                "[0-9A-F]".repeat(24) + "*",
                "!",
                "-name",
                "%08X*".formatted(timeline),
                "-delete");
    }

    /**
     * A server takes the first free timeline after its target. So two restores of one backup would take the same, and mix their
     * segments in an archive. Returns a random timeline to use as the target, which the replay never enters.
     */
    private long writeDecoyHistory(long parent) throws IOException {
        long decoy = parent + new SecureRandom().nextInt(MIN_SKIPPED_TIMELINES, MAX_SKIPPED_TIMELINES);
        String ancestors = Files.exists(historyFile(parent)) ? folder.run("cat", historyFile(parent)) + "\n" : "";
        folder.write(historyFile(decoy), ancestors + parent + "\t" + NEVER + "\t\n");
        return decoy;
    }

    private Path historyFile(long timeline) {
        return folder.walFolder().resolve(PgWalRange.historyFile(timeline));
    }

    /** Keeps the server from waiting for more WAL. It still replays all that it has, up to its target. */
    private static void requestPromotion(ExternalProgram pgCtl) throws IOException {
        try {
            pgCtl.and("promote").runForText(new JobMonitor((_, _, _) -> {}), "");
        } catch (JobFailed _) {
            // The recovery has not begun, or has just ended.
        }
    }

    /** Returns a message for each database of the promoted folder that does not open. */
    List<String> openDatabases() throws IOException {
        return databaseCheck().failures();
    }

    boolean hasSubscriptions() throws IOException {
        return version.atLeast(10) && databaseCheck().hasSubscriptions();
    }

    private PgDatabaseCheck databaseCheck() throws IOException {
        List<String> single = new ArrayList<>(List.of(postgres.executable().toString(), "--single"));
        List<String> settings = commonSettings();
        settings.addAll(
                List.of("exit_on_error=on", "log_min_messages=fatal", "log_line_prefix=", "search_path=pg_catalog"));
        single.addAll(arguments(settings));
        return new PgDatabaseCheck(folder, single);
    }

    private List<String> arguments(List<String> settings) {
        return Stream.concat(
                        Stream.of("-D", folder.path().toString()),
                        settings.stream().map(setting -> "--" + setting))
                .toList();
    }

    /** The new timeline's history file records where the replay ended. */
    private void requireReached(PgWalPosition target, long timeline) throws IOException {
        long reached = HISTORY_LINE
                .matcher(folder.run("cat", historyFile(timeline)))
                .results()
                .map(branch -> PgWalRange.parseLsn(branch.group(1)))
                .reduce(0L, (_, later) -> later);
        if (reached != target.end()) {
            throw new JobFailed(
                    "The server has replayed the WAL up to %s instead of %s; nothing was restored. The job's log says why"
                            .formatted(PgWalRange.formatLsn(reached), PgWalRange.formatLsn(target.end())));
        }
    }

    /** Not in the data folder, whose path may be too long for a socket. */
    private String createSocketFolder(RestoreUndoLog undo) throws IOException {
        String socketFolder = folder.run("mktemp", "--directory");
        undo.onClose(
                "Folder " + socketFolder,
                uncancellable -> folder.withMonitor(uncancellable).run("rm", "--recursive", socketFolder));
        return socketFolder;
    }

    /** The server removes this file when it has recovered. Before 12, it holds the target. */
    private Path signalFile() {
        return folder.path().resolve(version.atLeast(12) ? SIGNAL_FILE : "recovery.conf");
    }

    private RunningProgram start(List<String> recovery, String socketFolder) throws IOException {
        Path access = Path.of(socketFolder, "pg_hba.conf");
        folder.write(access, "local all all peer\n");
        List<String> settings = commonSettings();
        settings.addAll(List.of("hba_file=" + access, "unix_socket_directories=" + socketFolder));
        StringBuilder content = new StringBuilder();
        if (version.atLeast(12)) {
            settings.addAll(recovery);
        } else {
            recovery.forEach(
                    setting -> content.append(setting.replace("=", "='")).append("'\n"));
        }
        folder.write(signalFile(), content.toString());
        return postgres.and(arguments(settings)).start(monitor);
    }

    private boolean acceptsConnections(String socketFolder) throws IOException {
        ExternalProgram probe = PgProgramLocator.best(folder.server(), "pg_isready", version);
        var _ = probe.executable(); // a missing program must not count as "not yet"
        try {
            probe.and("--host=" + socketFolder, "--port=5432").runForText(monitor, "");
            return true;
        } catch (JobFailed notYet) {
            return false;
        }
    }
}
