package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * The files of a PostgreSQL server's configuration that are outside its data folder, as Debian's do. {@code pg_basebackup}
 * leaves them out. The server reads them itself, so it may be on another machine.
 */
final class PgExternalConfigFiles {
    static final String STREAM_PREFIX = "config-";

    /** Name and content of the three main files, and then of those that {@code config_file} includes. OFFSET keeps the planner from testing other settings as files. */
    private static final String FILES_QUERY = """
            SELECT encode(convert_to(regexp_replace(path, '.*/', ''), 'UTF8'), 'hex'), encode(pg_read_binary_file(path), 'hex')
            FROM (SELECT setting AS path, 0 AS rank FROM pg_settings WHERE name IN ('config_file', 'hba_file', 'ident_file')
              UNION SELECT sourcefile, 1 FROM pg_file_settings WHERE sourcefile <> current_setting('config_file') OFFSET 0) AS files
            WHERE strpos(path, current_setting('data_directory') || '/') <> 1 AND (pg_stat_file(path, true)).size IS NOT NULL
            ORDER BY rank, path\
            """;

    private PgExternalConfigFiles() {}

    /** A failure is only a warning, because the backup is usable without these files. */
    static void backUp(PgClientRunner postgres, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        if (!postgres.isSuperuser(monitor)) {
            monitor.say("configuration", "files outside the data folder are not kept: only a superuser may read them");
            return;
        }
        String files;
        try {
            files = postgres.sql(monitor, FILES_QUERY);
        } catch (JobFailed e) {
            monitor.lacks(
                    "The server's configuration outside its data folder is not in this backup. Add its folder as a source. "
                            + e.getMessage());
            return;
        }
        Set<String> taken = new HashSet<>();
        for (String line : files.lines().toList()) {
            String[] file = line.split("\\|", -1);
            String plain = "%.200s"
                    .formatted(new String(HexFormat.of().parseHex(file[0]), UTF_8))
                    .replaceAll("[^\\w.-]", "_");
            String name = plain;
            for (int n = 2; !taken.add(name); n++) {
                name = plain + "." + n;
            }
            dump.add(STREAM_PREFIX + name, HexFormat.of().parseHex(file[1]));
        }
    }

    static List<String> storedFileNames(StoredDump stored) {
        return stored.names().stream()
                .filter(name -> name.matches(STREAM_PREFIX + "[\\w.-]+"))
                .map(name -> name.substring(STREAM_PREFIX.length()))
                .toList();
    }
}
