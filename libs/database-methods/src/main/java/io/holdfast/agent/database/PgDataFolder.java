package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A data folder that is being restored. All writes run as the server's user, who may have planted symlinks in the path. */
record PgDataFolder(DatabaseConnectionConfig server, Path path, JobMonitor monitor) {
    private static final int TIMELINE_DIGITS = 8;

    /** The output of {@code pg_controldata}. */
    record Control(String text) {
        long number(String label) throws JobFailed {
            Matcher line = Pattern.compile("(?m)^" + Pattern.quote(label) + ": +(\\d{1,18})$")
                    .matcher(text);
            if (!line.find()) {
                throw new JobFailed("pg_controldata does not print '" + label + "' of the restored server");
            }
            return Long.parseLong(line.group(1));
        }

        long segmentBytes() throws JobFailed {
            return number("Bytes per WAL segment");
        }

        PgServerLimits limits() throws JobFailed {
            return new PgServerLimits(
                    (int) number("max_connections setting"),
                    (int) number("max_prepared_xacts setting"),
                    (int) number("max_locks_per_xact setting"),
                    text.matches("(?s).*track_commit_timestamp setting: +on.*"));
        }
    }

    ExternalProgram tool(String name) {
        return server.program(name, PgClientRunner.KIND);
    }

    String run(String name, Object... arguments) throws IOException {
        return tool(name)
                .and(Stream.of(arguments).map(Object::toString).toList())
                .runForText(monitor, "");
    }

    /** A program that writes its input to a file. */
    ExternalProgram writer(Path file) {
        return tool("dd").and("of=" + file, "bs=1M", "status=none");
    }

    void write(Path file, String content) throws IOException {
        writer(file).runForText(monitor, content);
    }

    void createFolder(Path folder) throws IOException {
        run("install", "--directory", "--mode=700", folder);
    }

    /** Returns this folder with another monitor, for steps that must not be cancelled. */
    PgDataFolder withMonitor(JobMonitor other) {
        return new PgDataFolder(server, path, other);
    }

    PgVersion version() throws IOException {
        return PgVersion.parse(run("cat", path.resolve("PG_VERSION")));
    }

    Control readControlData(PgVersion version) throws IOException {
        return new Control(PgProgramLocator.best(server, "pg_controldata", version)
                .and("-D", path.toString())
                .runForText(monitor, ""));
    }

    /** The folder of the WAL, which had another name before version 10. */
    Path walFolder() {
        return path.resolve(Files.exists(path.resolve("pg_wal")) ? "pg_wal" : "pg_xlog");
    }

    /** Returns the segment files, keyed by name without the timeline. The latest timeline wins. */
    SortedMap<String, String> segments() throws IOException {
        SortedMap<String, String> segments = new TreeMap<>();
        try (Stream<Path> files = Files.list(walFolder())) {
            files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches("[0-9A-F]{24}"))
                    .sorted()
                    .forEachOrdered(name -> segments.put(name.substring(TIMELINE_DIGITS), name));
        }
        return segments;
    }

    List<Path> tablespaceLinks() throws IOException {
        Path links = path.resolve("pg_tblspc");
        if (!Files.isDirectory(links)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(links)) {
            return entries.filter(Files::isSymbolicLink).toList();
        }
    }

    /** Returns all {@link #segments} concatenated. */
    InputStream readWal() throws IOException {
        String files = segments().values().stream()
                .map(name -> walFolder().resolve(name) + "\0")
                .collect(Collectors.joining());
        return tool("xargs")
                .and("--null", "cat")
                .openOutput(monitor, new ByteArrayInputStream(files.getBytes(StandardCharsets.UTF_8)));
    }

    /** Rewrites a record of the folder's WAL so that the server skips it. */
    void disableRecord(PgWalRecord record, long segmentBytes) throws IOException {
        String number = PgWalRange.segmentNumber(record.kindPosition(), segmentBytes);
        String segment = Objects.requireNonNull(segments().get(number));
        writer(walFolder().resolve(segment))
                .and("conv=notrunc,fsync", "oflag=seek_bytes", "seek=" + record.kindPosition() % segmentBytes)
                .run(monitor, new ByteArrayInputStream(record.asNoOp()));
    }
}
