package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the databases of a base backup that would not open: before a restore by their locales, and after it by opening each. */
final class PgDatabaseCheck {
    /** The note that lists a base backup's locales, as many as fit in a file name. */
    private static final String LOCALES_KEY = "locales";

    private static final int MAX_LOCALES = 5;
    private static final String LOCALE_REGEX = "[\\w.@-]{1,45}";
    private static final Pattern ROW = Pattern.compile("hex = \"([0-9a-f]+)\"");

    /** Appends the database's name to a command. The name comes as octal escapes, because it need not be UTF-8. */
    private static final String APPEND_DATABASE_SCRIPT = "name=$(printf \"$1\"x); shift; exec \"$@\" -- \"${name%x}\"";

    private final PgDataFolder folder;
    private final List<String> command;

    /** @param command starts the stopped server in single-user mode, which needs no role and runs no login trigger */
    PgDatabaseCheck(PgDataFolder folder, List<String> command) {
        this.folder = folder;
        this.command = command;
    }

    /** Records the locales, and logs what the backup cannot restore. */
    static void recordLocales(PgClientRunner postgres, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        monitor.say("pg_basebackup", "the rows of unlogged tables, if there are any, are not in a base backup");
        dump.addNote(
                LOCALES_KEY,
                postgres.sql(
                                monitor,
                                "SELECT DISTINCT unnest(ARRAY[datcollate::text, datctype::text]) FROM pg_database WHERE datallowconn ORDER BY 1")
                        .lines()
                        .filter(locale -> locale.matches(LOCALE_REGEX))
                        .limit(MAX_LOCALES)
                        .collect(Collectors.joining(",")));
        postgres.sql(monitor, "SELECT datname FROM pg_database WHERE datconnlimit = -2")
                .lines()
                .forEach(name -> monitor.warn(
                        "Database %s is invalid, because its DROP DATABASE has not ended. Drop it again; a restore of this backup needs '%s'"
                                .formatted(name, RestoreUndoLog.SKIP_FAILED)));
    }

    /** The locales of a base backup that this machine lacks; none if it cannot tell. */
    static List<String> missingLocales(PgDataFolder folder, StoredDump base) throws IOException {
        List<String> missing = new ArrayList<>();
        for (String locale : base.note(LOCALES_KEY).orElse("").split(",", MAX_LOCALES)) {
            try {
                // If the locale is missing, warnings precede the single line of output.
                if (locale.matches(LOCALE_REGEX)
                        && folder.tool("locale")
                                .withEnv("LC_ALL", locale)
                                .and("charmap")
                                .mergingErrors()
                                .runForText(folder.monitor(), "")
                                .contains("\n")) {
                    missing.add(locale);
                }
            } catch (JobFailed notInstalled) {
                return List.of();
            }
        }
        return List.copyOf(missing);
    }

    /** Returns a message for each database that allows connections but does not open. */
    List<String> failures() throws IOException {
        List<String> unlisted = new ArrayList<>();
        Optional<String> rows = queryShared(
                "SELECT encode(namesend(datname), 'hex') AS hex FROM pg_database WHERE datallowconn", unlisted);
        if (rows.isEmpty()) {
            return unlisted;
        }
        List<String> failures = new ArrayList<>();
        for (MatchResult row : ROW.matcher(rows.get()).results().toList()) {
            var _ = query(HexFormat.of().parseHex(row.group(1)), "SELECT count(*) FROM pg_class", failures);
        }
        return failures;
    }

    /** Whether a database has an enabled subscription; also if that cannot be read. */
    boolean hasSubscriptions() throws IOException {
        return queryShared("SELECT '00' AS hex FROM pg_subscription WHERE subenabled LIMIT 1", new ArrayList<>())
                .map(rows -> ROW.matcher(rows).find())
                .orElse(true);
    }

    /** Reads a catalog that all databases share, in the first of them that opens. */
    private Optional<String> queryShared(String statement, List<String> failures) throws IOException {
        for (String database : List.of("template1", "template0", "postgres")) {
            Optional<String> rows = query(database.getBytes(StandardCharsets.UTF_8), statement, failures);
            if (rows.isPresent()) {
                return rows;
            }
        }
        return Optional.empty();
    }

    private Optional<String> query(byte[] database, String statement, List<String> failures) throws IOException {
        folder.monitor().checkCancelled();
        StringBuilder escaped = new StringBuilder();
        for (byte value : database) {
            escaped.append("\\%03o".formatted(value & 0xff));
        }
        List<String> errors = new CopyOnWriteArrayList<>();
        try {
            return Optional.of(folder.tool("sh")
                    .and("-c", APPEND_DATABASE_SCRIPT, "sh", escaped.toString())
                    .and(command)
                    .runForText(new JobMonitor((_, _, line) -> errors.add(line)), statement + "\n"));
        } catch (JobFailed e) {
            failures.add("Database %s does not open (%s)"
                    .formatted(
                            new String(database, StandardCharsets.UTF_8),
                            errors.isEmpty()
                                    ? e.getMessage()
                                    : String.join(" ", errors.subList(0, Math.min(2, errors.size())))));
            return Optional.empty();
        }
    }
}
