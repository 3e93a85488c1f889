package io.holdfast.agent.database;

import com.google.common.io.ByteStreams;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The files of a local MariaDB server's binary log, for scheduled backups. One database's part is stored ({@link BinlogDatabaseFilter}), and decoded in a restore, which may
 * give it another name. A position is {@code FILE,OFFSET,FINGERPRINT}: the file's first bytes distinguish it from another server's file of that name.
 *
 * @param folder where the server writes them
 */
record MariaDbBinlogs(MariaDbClientRunner server, Path folder) {
    static final String FILE_NAME_REGEX = "(\\w[\\w.-]{0,150})";
    private static final Pattern POSITION_PATTERN = Pattern.compile(FILE_NAME_REGEX + ",(\\d{1,18}),(\\p{XDigit}+)");

    /** The magic number, then time, type and server of the first event. */
    private static final int FINGERPRINT_BYTES = 13;

    static final String MAGIC = "fe62696e";

    /** Matches assignments of the original GTID, which a replayed transaction must not reuse: it is new to this server's log. */
    private static final Pattern GTID_ASSIGNMENT =
            Pattern.compile("/\\*M?!100001 SET @@session\\.(gtid_seq_no|gtid_domain_id|server_id)=");

    /** Returns the server's logs if they can be replayed; otherwise logs the reason to the job. */
    static Optional<MariaDbBinlogs> of(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        if (BinlogCoverageCheck.isSwitchedOff(server)) {
            return Optional.empty();
        }
        Map<String, String> settings = BinlogCoverageCheck.settings(server, monitor);
        Optional<String> problem = findProblem(server, settings, database, monitor);
        if (problem.isEmpty()) {
            problem = BinlogCoverageCheck.findUnloggedChanges(server, database, monitor);
        }
        problem.ifPresent(why -> monitor.say("logs", "none are kept: " + why));
        return problem.isEmpty() ? Optional.of(new MariaDbBinlogs(server, folderOf(settings))) : Optional.empty();
    }

    private static Path folderOf(Map<String, String> settings) {
        return Path.of(settings.getOrDefault("log_bin_basename", "")).resolveSibling("");
    }

    private static Optional<String> findProblem(
            MariaDbClientRunner server, Map<String, String> settings, String database, JobMonitor monitor)
            throws IOException {
        if (server.server().get("host").isPresent()) {
            return Optional.of(
                    "a scheduled backup reads the binary log as files, and only continuous protection streams it. For files, run the agent on the server's machine, with 'socket' instead of 'host' in "
                            + server.server().file());
        }
        // The folder alone may also exist outside the container of a server.
        Path index = Path.of(settings.getOrDefault("log_bin_index", ""));
        Path folder = folderOf(settings);
        return BinlogCoverageCheck.findProblem(server, settings, database, monitor)
                .or(() -> folder.isAbsolute() && Files.isReadable(folder) && Files.exists(index)
                        ? Optional.empty()
                        : Optional.of("this agent cannot read %s. Run it as root, or in that folder's group"
                                .formatted(folder)));
    }

    /** Returns the position at the given size of a file. */
    BinlogPosition positionAt(BinlogSession.LogFile end) throws IOException {
        String fingerprint = fingerprint(end.name());
        try (InputStream in = open(end.name())) {
            in.skipNBytes(BinlogPosition.digestStart(end.size()));
            String digest = BinlogPosition.digest(in, end.size());
            return new BinlogPosition(end.name(), end.size(), fingerprint, digest, BinlogEventHead.FIRST_EVENT_OFFSET);
        } catch (EOFException _) {
            throw new JobFailed("the binary log " + end.name() + " is shorter than its server says");
        }
    }

    private InputStream open(String name) throws IOException {
        try {
            return Files.newInputStream(folder.resolve(name), LinkOption.NOFOLLOW_LINKS);
        } catch (NoSuchFileException e) {
            throw new JobFailed("the binary log " + name + " is gone. Keep logs until the next backup");
        }
    }

    /** Also rejects a file that is not a binary log, since the server could name any file. */
    private String fingerprint(String name) throws IOException {
        try (InputStream in = open(name)) {
            String hex = HexFormat.of().formatHex(in.readNBytes(FINGERPRINT_BYTES));
            if (!hex.startsWith(MAGIC)) {
                throw new JobFailed(folder.resolve(name) + " is not a binary log");
            }
            return hex.substring(MAGIC.length());
        }
    }

    /** Adds the position's log file and all later ones, up to their current size. */
    void addLogsSince(String database, String position, DumpWriter logs) throws IOException {
        Matcher from = POSITION_PATTERN.matcher(position);
        if (!from.matches() || !fingerprint(from.group(1)).equals(from.group(3))) {
            throw new JobFailed("that backup came from another server, or its logs were reset");
        }
        BinlogCoverageCheck.requireNoGap(server, logs);
        List<String[]> files = server.sql(logs.monitor(), "SHOW BINARY LOGS")
                .lines()
                .map(line -> line.split("\t", -1))
                .dropWhile(file -> !file[0].equals(from.group(1)))
                .toList();
        if (files.isEmpty()) {
            throw new JobFailed("the server no longer lists its log " + from.group(1));
        }
        BinlogDatabaseMatcher matcher = new BinlogDatabaseMatcher(database);
        for (String[] file : files) {
            var _ = fingerprint(file[0]);
            addFile(matcher, file[0], Long.parseLong(file[1]), logs);
        }
    }

    private void addFile(BinlogDatabaseMatcher database, String name, long size, DumpWriter logs) throws IOException {
        try (InputStream first = new BufferedInputStream(ByteStreams.limit(open(name), size));
                InputStream again = new BufferedInputStream(open(name))) {
            BinlogDatabaseFilter own;
            try {
                own = new BinlogDatabaseFilter(database, first);
            } catch (EOFException | JobFailed e) {
                throw new JobFailed("the binary log " + name + " is damaged");
            }
            if (Files.size(folder.resolve(name)) < size || logs.add(name, own.filter(again)) != own.size()) {
                throw new JobFailed("the binary log " + name + " is shorter than its server says");
            }
        }
    }

    /** Refuses a dump whose logs would not give the right data. Changes nothing. */
    static void requireReplayable(StoredDump base) throws IOException {
        var _ = startOf(base);
        // A dump gets this note only if its schema has passed the check on the server.
        Optional<String> unlogged = BinlogPosition.of(base).isPresent()
                ? Optional.empty()
                : BinlogCoverageCheck.findUnloggedChanges(base.peek(MariaDbMethod.DUMP_FILE));
        if (unlogged.isPresent()) {
            throw JobFailed.refusal("Nothing was restored, because the logs cannot be replayed: " + unlogged.get());
        }
    }

    private static Matcher startOf(StoredDump base) throws IOException {
        Matcher from = POSITION_PATTERN.matcher(base.note(PitrLogs.POSITION_KEY).orElse(""));
        if (!from.matches() || !PitrLogs.logsAfter(base).names().contains(from.group(1))) {
            throw new JobFailed("This backup lacks its first log");
        }
        return from;
    }

    /**
     * Replays the changes between two dumps into a copy of the first.
     *
     * @param loader a user restricted to the copy, so a statement that names the original database fails
     */
    static void replay(MariaDbClientRunner loader, StoredDump base, String original, String copy, Instant until)
            throws IOException {
        JobMonitor monitor = base.monitor();
        Matcher from = startOf(base);
        StoredDump logs = PitrLogs.logsAfter(base);
        BinlogTimeFilter timeFilter = new BinlogTimeFilter(original, until, monitor::warn);
        List<BinlogTimeFilter.Log> scanned = new ArrayList<>();
        for (String name : logs.names().stream()
                .sorted(Comparator.comparingInt(String::length))
                .toList()) {
            if (timeFilter.isTargetReached()) {
                break;
            }
            try (InputStream in = logs.open(name)) {
                long start = name.equals(from.group(1)) ? Long.parseLong(from.group(2)) : 0;
                scanned.add(timeFilter.scan(name, in, start));
            }
        }
        scanned.removeIf(BinlogTimeFilter.Log::isEmpty);
        if (scanned.isEmpty()) {
            monitor.say("logs", "they hold no change of this database between the earlier dump and " + until);
        }
        for (BinlogTimeFilter.Log log : scanned) {
            // MariaDB 10.11 filters events before renaming the database. The second pass serves
            // decoders that filter afterwards.
            for (String chosen : List.of(original, copy)) {
                replay(
                        loader,
                        decoder(loader).mayStopReading(),
                        log.filter(logs.open(log.name())),
                        original,
                        copy,
                        List.of("--database=" + chosen),
                        monitor);
            }
        }
    }

    /** Like the other {@code replay}, for the bytes of a {@link ShippedBinlog}. */
    static void replayShipped(
            MariaDbClientRunner loader, InputStream log, String original, String copy, JobMonitor monitor)
            throws IOException {
        // An XA transaction is stored out of the order of its GTID.
        replay(
                loader,
                decoder(loader),
                log,
                original,
                copy,
                List.of(loader.isMySql() ? "--skip-gtids" : "--loose-skip-gtid-strict-mode"),
                monitor);
    }

    private static void replay(
            MariaDbClientRunner loader,
            ExternalProgram decoder,
            InputStream log,
            String original,
            String copy,
            List<String> options,
            JobMonitor monitor)
            throws IOException {
        try (InputStream statements = decoder.and("--no-defaults", "--rewrite-db=" + original + "->" + copy)
                .and(options)
                .and("-")
                .openOutput(monitor, log)) {
            loader.client(copy).run(monitor, sanitizeForReplay(statements));
        }
    }

    /** The global privileges that a replay takes. */
    static String replayPrivileges(MariaDbClientRunner server) {
        return server.isMySql()
                ? "SUPER /*!80018 , REPLICATION_APPLIER, SYSTEM_USER */ /*!80200 , SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER */"
                : "SUPER, SET USER, BINLOG REPLAY";
    }

    static ExternalProgram decoder(MariaDbClientRunner server) {
        return server.server().program(server.isMySql() ? "mysqlbinlog" : "mariadb-binlog", "nobody");
    }

    private static InputStream sanitizeForReplay(InputStream decoded) {
        return MariaDbEventDisabler.filterLog(new LineFilterStream(
                new LineFilterStream(decoded, new BinlogNameSanitizer()),
                (part, begins) -> begins && GTID_ASSIGNMENT.matcher(part).lookingAt() ? "" : part));
    }
}
