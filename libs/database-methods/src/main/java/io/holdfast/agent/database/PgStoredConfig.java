package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A server's {@link PgConfig} in its base backup. {@code pg_basebackup} leaves out what is outside the data folder, as Debian's files
 * are; and a warm copy, which follows by WAL, never gets what changes inside. The server reads the files itself, so it may be on
 * another machine.
 */
final class PgStoredConfig {
    /** Begins the streams of the files outside the data folder, which a copy in a new folder gets as a reference. */
    static final String STREAM_PREFIX = "config-";

    /** Begins the streams of the other files, and of those for TLS. */
    private static final String OTHER_PREFIX = "server-file-";

    /** The server's paths, and the stream of each file. Backups of release 0.4 have none. */
    private static final String INDEX_FILE = "configuration.json";

    private static final String FILES_KEY = "files";
    private static final String MAIN_KEY = "config_file";
    private static final String DATA_KEY = "data_directory";
    private static final int MAX_FILE_BYTES = 8 << 20;

    private static final String PATHS_QUERY =
            "SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN ('config_file', 'data_directory', 'hba_file', 'ident_file')";

    private PgStoredConfig() {}

    private record ServerFiles(PgClientRunner postgres, JobMonitor monitor) implements PgConfig.Reader {
        private String query(String select, Path path, String condition) throws IOException {
            return postgres.sql(
                    monitor,
                    "SELECT %s FROM %s path WHERE %s(pg_stat_file(path, true)).isdir"
                            .formatted(select, PgClientRunner.textExpression(path.toString()), condition));
        }

        @Override
        public Optional<String> read(Path file) throws IOException {
            return Optional.of(query("'+' || encode(pg_read_binary_file(path), 'hex')", file, "NOT "))
                    .filter(row -> !row.isEmpty())
                    .map(row -> new String(HexFormat.of().parseHex(row.substring(1)), ISO_8859_1));
        }

        @Override
        public List<Path> list(Path folder) throws IOException {
            return query("encode(convert_to(pg_ls_dir(path), 'UTF8'), 'hex')", folder, "")
                    .lines()
                    .map(name -> folder.resolve(new String(HexFormat.of().parseHex(name), UTF_8)))
                    .toList();
        }
    }

    private record StoredFiles(StoredDump base, Map<Path, String> streams) implements PgConfig.Reader {
        @Override
        public Optional<String> read(Path file) throws IOException {
            String stream = streams.get(file);
            return stream == null ? Optional.empty() : Optional.of(new String(peek(base, stream), ISO_8859_1));
        }

        @Override
        public List<Path> list(Path folder) {
            return List.copyOf(streams.keySet());
        }
    }

    private static byte[] peek(StoredDump base, String stream) throws IOException {
        if (base.size(stream) > MAX_FILE_BYTES) {
            throw new JobFailed("The configuration file '%s' of this backup is too large".formatted(stream));
        }
        return base.peek(stream).readAllBytes();
    }

    /** A failure is only a warning, because the backup is usable without these files. */
    static void backUp(PgClientRunner postgres, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        if (!postgres.isSuperuser(monitor)) {
            monitor.say("configuration", "files outside the data folder are not kept: only a superuser may read them");
            return;
        }
        JsonView paths;
        PgConfig config;
        try {
            paths = postgres.queryJson(monitor, PATHS_QUERY);
            config = read(new ServerFiles(postgres, monitor), paths);
        } catch (JobFailed e) {
            monitor.lacks(
                    "The server's configuration outside its data folder is not in this backup. Add its folder as a source. "
                            + e.getMessage());
            return;
        }
        Map<String, String> pathsByStream = new TreeMap<>();
        for (Map.Entry<Path, PgConfig.File> file : config.files().entrySet()) {
            boolean isOther =
                    file.getKey().startsWith(config.data()) || file.getValue().kind() == PgConfig.Kind.TLS;
            String plain = (isOther ? OTHER_PREFIX : STREAM_PREFIX)
                    + "%.200s".formatted(file.getKey().getFileName()).replaceAll("[^\\w.-]", "_");
            String name = plain;
            for (int n = 2; pathsByStream.putIfAbsent(name, file.getKey().toString()) != null; n++) {
                name = plain + "." + n;
            }
            dump.add(name, file.getValue().text().getBytes(ISO_8859_1));
        }
        Json.Builder index = Json.object().put(FILES_KEY, Json.strings(pathsByStream));
        paths.entries().keySet().forEach(name -> index.put(name, paths.string(name)));
        dump.add(INDEX_FILE, index.build().print().getBytes(UTF_8));
    }

    private static PgConfig read(PgConfig.Reader reader, JsonView paths) throws IOException {
        Map<String, Path> accessFiles = new HashMap<>();
        for (String name : PgConfig.ACCESS_SETTINGS.keySet()) {
            accessFiles.put(name, absolute(paths.string(name)));
        }
        return PgConfig.read(reader, absolute(paths.string(MAIN_KEY)), absolute(paths.string(DATA_KEY)), accessFiles);
    }

    private static Path absolute(String path) throws JobFailed {
        if (!path.matches("/\\P{Cntrl}+") || Path.of(path).normalize().getNameCount() == 0) {
            throw new JobFailed("A path of the server's configuration is not the absolute path of a file");
        }
        return Path.of(path).normalize();
    }

    /** Empty if the backup's account could not read the files, or the backup does not say where they were. */
    static Optional<PgConfig> load(StoredDump base) throws IOException {
        if (!base.names().contains(INDEX_FILE)) {
            return Optional.empty();
        }
        JsonView index = Json.parse(new String(peek(base, INDEX_FILE), UTF_8)).view();
        Map<Path, String> streams = new HashMap<>();
        for (Map.Entry<String, JsonView> file : index.get(FILES_KEY).entries().entrySet()) {
            streams.put(absolute(file.getValue().string()), file.getKey());
        }
        PgConfig config = read(new StoredFiles(base, streams), index);
        return Optional.of(config).filter(_ -> config.files().containsKey(config.main()));
    }

    /** The names of the files that were outside the data folder. */
    static List<String> outsideFileNames(StoredDump stored) {
        return stored.names().stream()
                .filter(name -> name.matches(STREAM_PREFIX + "[\\w.-]+"))
                .map(name -> name.substring(STREAM_PREFIX.length()))
                .toList();
    }
}
