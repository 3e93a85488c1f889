package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.ProgramOutput;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The archive that {@code pg_dump} writes and {@code pg_restore} loads. It is uncompressed so that it deduplicates. {@code
 * psql} never reads it, so it cannot run shell commands.
 */
final class PgDumpArchive {
    /** The note with the major version of the server that was dumped. Backups of 0.2 have none. */
    static final String SERVER_VERSION_KEY = "server-version";

    private static final String DUMP_VERSION_KEY = "pg_dump-version";
    static final String ARCHIVE_FILE = "dump.pgdump";
    private static final Pattern SUBSCRIPTION_ENTRY = Pattern.compile("\\d+; \\d+ \\d+ SUBSCRIPTION - (.*) \\S*");
    private static final Pattern EXTENSION_ENTRY = Pattern.compile("\\d+; \\d+ \\d+ EXTENSION - (\\S+) ?");
    private static final Pattern NO_TABLESPACE = Pattern.compile("could not set \"?default_tablespace\"? to (.*?): ");

    /** Errors that lose no data: timeouts unknown to an older server, and objects that a new database already has. */
    private static final Pattern HARMLESS_ERROR = Pattern.compile(
            "Command was: (SET \\w+_timeout = 0;$|CREATE SCHEMA public;$|COMMENT ON EXTENSION |COMMENT ON SCHEMA public IS 'standard public schema';$)");

    /** Errors of the server rather than of one object. They are never skipped. */
    private static final Pattern SERVER_FAILURE = Pattern.compile(
            "no connection to the server|server closed the connection|FATAL:|PANIC:|No space left on device|out of memory");

    private final PgClientRunner postgres;
    private final StoredDump stored;
    private final ExternalProgram pgRestore;
    private final List<String> subscriptions;
    private final List<String> extensions;

    private PgDumpArchive(
            PgClientRunner postgres,
            StoredDump stored,
            ExternalProgram pgRestore,
            List<String> subscriptions,
            List<String> extensions) {
        this.postgres = postgres;
        this.stored = stored;
        this.pgRestore = pgRestore;
        this.subscriptions = subscriptions;
        this.extensions = extensions;
    }

    static void backUp(PgClientRunner postgres, String database, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        ExternalProgram pgDump = postgres.programs("pg_dump").getFirst();
        PgVersion version = PgVersion.of(pgDump, monitor);
        dump.add(
                ARCHIVE_FILE,
                postgres.withConnection(pgDump, database)
                        .and("--format=custom", "--compress=0")
                        .filteringErrors(PgErrorFilter::forDump));
        dump.addNote(SERVER_VERSION_KEY, postgres.version().toString());
        dump.addNote(DUMP_VERSION_KEY, version.toString());
        if (version.compareTo(postgres.version()) > 0) {
            monitor.warn(
                    "pg_dump %1$s is newer than the server, so a restore needs pg_restore %1$s or later. Install the client programs of PostgreSQL %2$s, or name their folder as 'programs' in %3$s"
                            .formatted(
                                    version,
                                    postgres.version(),
                                    postgres.server().file()));
        }
        if (!postgres.isSuperuser(monitor)) {
            NameListFormat.warnMissing(
                    monitor,
                    "This backup lacks subscription %s: only a superuser can dump subscriptions",
                    new PgDatabaseAdmin(postgres, database).subscriptions(monitor));
        }
    }

    /** Chooses the {@code pg_restore} that is closest to the server's version, and can read this archive. */
    static PgDumpArchive open(PgClientRunner postgres, StoredDump stored) throws IOException {
        List<JobFailed> failures = new ArrayList<>();
        for (ExternalProgram candidate : postgres.programs("pg_restore")) {
            List<String> subscriptions = new ArrayList<>();
            List<String> extensions = new ArrayList<>();
            try (InputStream contents =
                    candidate.and("--list").mayStopReading().openOutput(stored.monitor(), stored.peek(ARCHIVE_FILE))) {
                new ProgramOutput(_ -> {}).read(contents, line -> {
                    Matcher subscription = SUBSCRIPTION_ENTRY.matcher(line);
                    if (subscription.matches()) {
                        subscriptions.add(subscription.group(1));
                    }
                    Matcher extension = EXTENSION_ENTRY.matcher(line);
                    if (extension.matches()) {
                        extensions.add(extension.group(1));
                    }
                });
                return new PgDumpArchive(postgres, stored, candidate, subscriptions, extensions);
            } catch (JobFailed e) {
                failures.add(e);
            }
        }
        throw new JobFailed(
                "Nothing was restored: no pg_restore on this client can read the dump. Install the client programs of PostgreSQL %s. %s"
                        .formatted(
                                stored.note(DUMP_VERSION_KEY).orElse("in the version that made it"),
                                failures.getFirst().getMessage()));
    }

    void requireExtensions() throws IOException {
        if (extensions.isEmpty()) {
            return;
        }
        List<String> missing = new ArrayList<>(extensions);
        missing.removeAll(postgres.sql(stored.monitor(), "SELECT name FROM pg_available_extensions")
                .lines()
                .toList());
        if (!missing.isEmpty()) {
            throw objectFailure(
                    "EXTENSION " + NameListFormat.abbreviate(missing), "it is not installed on this server");
        }
    }

    void warnOfDisabledSubscriptions() {
        NameListFormat.warn(
                stored.monitor(),
                "Subscription %s is restored disabled. To resume it, check its slot at the publisher, then: ALTER SUBSCRIPTION ... ENABLE, and ALTER SUBSCRIPTION ... REFRESH PUBLICATION",
                subscriptions);
    }

    /**
     * Loads the archive into an empty database.
     *
     * @return the objects that were left out; none unless {@code skipFailed}
     */
    List<String> load(String database, PgDatabaseSettings properties, boolean skipFailed) throws IOException {
        JobMonitor monitor = stored.monitor();
        Set<String> skipped = new LinkedHashSet<>();
        Set<String> tablespaces = new HashSet<>();
        List<JobFailed> fatal = new ArrayList<>();
        PgRestoreErrorParser messages = new PgRestoreErrorParser((object, error, shown) -> {
            Matcher tablespace = NO_TABLESPACE.matcher(error);
            if (SERVER_FAILURE.matcher(error).find()) {
                fatal.add(serverFailure(shown.get()));
            } else if (tablespace.lookingAt()) {
                if (!properties.listsTablespaces() && tablespaces.add(tablespace.group(1))) {
                    monitor.warn(PgDatabaseSettings.missingTablespaceWarning(tablespace.group(1)));
                }
            } else if (!HARMLESS_ERROR.matcher(error).find()) {
                if (object.isEmpty() || !skipFailed) {
                    fatal.add(object.isEmpty() ? serverFailure(shown.get()) : objectFailure(object, shown.get()));
                } else if (skipped.add(object)) {
                    monitor.warn(object + " is not restored, or only in part: " + shown.get());
                }
            }
            if (!fatal.isEmpty()) {
                throw fatal.getFirst();
            }
        });
        ExternalProgram program = postgres.withConnection(pgRestore, database)
                .and("--verbose", "--dbname=" + database)
                .mergingErrors();
        try (InputStream output = program.openOutput(monitor, stored.open(ARCHIVE_FILE))) {
            new ProgramOutput(_ -> {}).read(output, messages);
        } catch (JobFailed e) {
            // The exit code is 1 after any error, also a harmless one.
            if (!messages.allErrorsHandled()) {
                throw fatal.isEmpty() ? serverFailure(e.getMessage() + ": " + messages.lastError()) : e;
            }
        }
        postgres.psql(database)
                .and("--set=VERBOSITY=terse")
                .filteringErrors(() -> line -> PgErrorFilter.apply(line.replaceFirst("^psql:<stdin>:\\d+: ", "")))
                .runForText(monitor, "SET statement_timeout = 0; SET client_min_messages = error; ANALYZE;");
        return List.copyOf(skipped);
    }

    private static JobFailed serverFailure(String error) {
        return new JobFailed(
                "The load was aborted, and the target is unchanged. Check the database server's log and free space, then restore again. "
                        + error);
    }

    static JobFailed objectFailure(String object, String error) {
        return new ObjectFailed(
                "%s cannot be restored: %s. The target is unchanged. Remove the cause, or restore without it: add '%s' to the target, as in --target 'postgres://NAME?%3$s'"
                        .formatted(object, error, RestoreUndoLog.SKIP_FAILED));
    }
}
