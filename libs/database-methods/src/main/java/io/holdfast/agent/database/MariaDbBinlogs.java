package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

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
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The binary logs of a local MariaDB server. One database's part is stored ({@link BinlogDatabaseFilter}), and decoded in a restore, which may
 * give it another name. A position is {@code FILE,OFFSET,FINGERPRINT}: the file's first bytes distinguish it from another server's file of that name.
 *
 * @param folder where the server writes them
 */
record MariaDbBinlogs(MariaDbClientRunner server, Path folder) {
    private static final String FILE_NAME_REGEX = "(\\w[\\w.-]{0,150})";
    private static final Pattern DUMP_POSITION_PATTERN = Pattern.compile(
            "\n-- CHANGE MASTER TO MASTER_LOG_FILE='" + FILE_NAME_REGEX + "', MASTER_LOG_POS=(\\d{1,18});");
    private static final Pattern POSITION_PATTERN = Pattern.compile(FILE_NAME_REGEX + ",(\\d{1,18}),(\\p{XDigit}+)");

    /** The magic number, then time, type and server of the first event. */
    private static final int FINGERPRINT_BYTES = 13;

    private static final String MAGIC = "fe62696e";

    /** Matches assignments of the original GTID, which a replayed transaction must not reuse: it is new to this server's log. */
    private static final Pattern GTID_ASSIGNMENT =
            Pattern.compile("/\\*M?!100001 SET @@session\\.(gtid_seq_no|gtid_domain_id|server_id)=");

    /** Returns the server's logs if they can be replayed; otherwise logs the reason to the job. */
    static Optional<MariaDbBinlogs> of(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        if (server.server().get("logs").filter("no"::equals).isPresent()) {
            return Optional.empty();
        }
        String why = "they are kept only of a MariaDB server on this machine";
        if (!server.isMySql() && server.server().get("host").isEmpty()) {
            String[] settings = server.sql(
                            monitor, "SELECT @@log_bin, @@binlog_format, @@encrypt_binlog, @@log_bin_basename")
                    .split("\t", -1);
            Path folder = Path.of(settings[3]).getParent();
            if (!List.of(settings).subList(0, 3).equals(List.of("1", "ROW", "0"))) {
                why = "that needs log_bin, binlog_format = ROW, and no encrypt_binlog";
            } else if (folder == null || !Files.isReadable(folder)) {
                why = "this agent cannot read " + folder;
            } else {
                Optional<String> problem = BinlogCoverageCheck.findProblem(server, database, monitor);
                if (problem.isEmpty()) {
                    return Optional.of(new MariaDbBinlogs(server, folder));
                }
                why = problem.get();
            }
        }
        monitor.say("logs", "none are kept: " + why);
        return Optional.empty();
    }

    /** Parses the log position from the first bytes of a dump. */
    String parsePosition(byte[] head) throws IOException {
        Matcher found = DUMP_POSITION_PATTERN.matcher(new String(head, ISO_8859_1));
        if (!found.find()) {
            throw new JobFailed("The dump does not record its binary log position");
        }
        return found.group(1) + "," + found.group(2) + "," + fingerprint(found.group(1));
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

    /**
     * Replays the changes after a dump into its copy. It runs as a user restricted to the copy, so a statement that names the
     * original database fails.
     */
    static void replay(
            MariaDbClientRunner server,
            MariaDbClientRunner loader,
            StoredDump base,
            String original,
            String copy,
            Instant until)
            throws IOException {
        JobMonitor monitor = base.monitor();
        Matcher from = POSITION_PATTERN.matcher(base.note(PitrLogs.POSITION_KEY).orElse(""));
        StoredDump logs = PitrLogs.logsAfter(base);
        if (!from.matches() || !logs.names().contains(from.group(1))) {
            throw new JobFailed("This backup lacks its first log");
        }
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
        server.sql(monitor, "GRANT SUPER, SET USER, BINLOG REPLAY ON *.* TO " + loader.tempAccount());
        ExternalProgram decoder =
                decoder(server).mayStopReading().and("--no-defaults", "--rewrite-db=" + original + "->" + copy);
        for (BinlogTimeFilter.Log log : scanned) {
            // MariaDB 10.11 filters events before renaming the database. The second pass serves
            // decoders that filter afterwards.
            for (String chosen : List.of(original, copy)) {
                try (InputStream statements = decoder.and("--database=" + chosen, "-")
                        .openOutput(monitor, log.filter(logs.open(log.name())))) {
                    loader.client(copy).run(monitor, sanitizeForReplay(statements));
                }
            }
        }
    }

    static ExternalProgram decoder(MariaDbClientRunner server) {
        return server.server().program("mariadb-binlog", "nobody");
    }

    private static InputStream sanitizeForReplay(InputStream decoded) {
        return MariaDbEventDisabler.filterLog(new LineFilterStream(
                new LineFilterStream(decoded, new BinlogNameSanitizer()),
                (part, begins) -> begins && GTID_ASSIGNMENT.matcher(part).lookingAt() ? "" : part));
    }
}
