package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The method {@code postgres://DATABASE}: one database, by {@code pg_dump}.
 *
 * @param home the agent's folder
 */
record PostgresMethod(String version, Path home) implements StreamMethod {
    @Override
    public String name() {
        return PgClientRunner.KIND;
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), DatabaseConnectionConfig.CHOOSING);
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoring(
                        List.of(SharedServerGuard.SHARED, RestoreUndoLog.SKIP_FAILED),
                        DatabaseConnectionConfig.CHOOSING)
                .and(List.of(), List.of(PitrLogs.UNTIL));
    }

    @Override
    public Dumper dump(Identifier input) {
        String database = database(input);
        return dump -> dump(DatabaseConnectionConfig.of(home, name(), input), database, dump);
    }

    @Override
    public Loader load(Identifier output) {
        var _ = database(output);
        if (output.param(PitrLogs.UNTIL).isPresent()) {
            throw RpcErrors.refused(
                    "Refused output "
                            + output
                            + ": PostgreSQL keeps logs of a whole server, not of one database",
                    "Choose a backup with --at. For point-in-time restores, back up the source pgbase://main");
        }
        return stored -> {
            stored.requireTrusted(RestoreUndoLog.RUNS_AS_CODE);
            return load(DatabaseConnectionConfig.of(home, name(), output), output, stored);
        };
    }

    private static String database(Identifier identifier) {
        String name = identifier.location();
        if (!name.matches("[^\\p{Cntrl}]+") || name.getBytes(UTF_8).length > 63) {
            throw RpcErrors.refused(
                    "Refused " + identifier + ": its location is not a database name",
                    "Write postgres://NAME, of at most 63 bytes");
        }
        return name;
    }

    private static void dump(DatabaseConnectionConfig server, String database, DumpWriter dump)
            throws IOException {
        PgClientRunner postgres =
                PgClientRunner.connect(
                        server,
                        dump.monitor(),
                        Stream.of(database, PgClientRunner.KIND).distinct().toList());
        if (!new PgDatabaseAdmin(postgres, database).exists(dump.monitor())) {
            throw new JobFailed("There is no database " + database + " on this PostgreSQL server");
        }
        PgDumpArchive.add(postgres, database, dump);
        PgDatabaseSettings.add(postgres, database, dump);
        PgRoles.add(postgres, database, dump);
    }

    /** Loads the dump into a staging database, then renames it to the target. */
    static String load(DatabaseConnectionConfig server, Identifier output, StoredDump stored)
            throws IOException {
        String name = database(output);
        String what = "Database " + name;
        JobMonitor monitor = stored.monitor();
        // A session cannot rename its own database.
        PgClientRunner postgres =
                PgClientRunner.connect(
                        server,
                        monitor,
                        PgClientRunner.MAINTENANCE.stream()
                                .filter(other -> !other.equals(name))
                                .toList());
        SharedServerGuard.requireNone(stored, output, postgres::databases);
        PgDatabaseAdmin target = new PgDatabaseAdmin(postgres, name);
        PgDatabaseSettings properties = new PgDatabaseSettings(stored);
        boolean exists = target.exists(monitor);
        RestoreUndoLog.requireFree(stored, exists, what);
        PgRoles roles = new PgRoles(postgres, stored);
        target.requireRestorable(monitor, roles.areMissing());
        PgDumpArchive archive = PgDumpArchive.open(postgres, stored);
        String options = properties.createOptions(postgres, name);
        String told = RestoreUndoLog.told(stored, exists, what);
        if (stored.dryRun()) {
            roles.report();
            archive.report();
            return told + (exists ? ", and its sessions ended" : "");
        }
        try (RestoreUndoLog restore = new RestoreUndoLog(stored)) {
            PgDatabaseAdmin fresh = new PgDatabaseAdmin(postgres, restore.name("new"));
            PgDatabaseAdmin old = new PgDatabaseAdmin(postgres, restore.name("old"));
            roles.create(restore);
            restore.unlessDone("Database " + fresh.name(), fresh::discard);
            fresh.create(restore.lasting(), options);
            SharedServerGuard.requireNone(stored, output, postgres::databases, fresh.name());
            boolean skipFailed = output.has(RestoreUndoLog.SKIP_FAILED);
            List<String> skipped = archive.load(fresh.name(), properties, skipFailed);
            properties.apply(postgres, fresh.name(), skipFailed);
            monitor.checkCancelled();
            if (exists) {
                target.swap(restore.lasting(), fresh, old);
            } else {
                fresh.renameTo(restore.lasting(), target);
            }
            restore.done();
            roles.report();
            archive.report();
            if (exists && skipped.isEmpty()) {
                restore.atEnd("The replaced database, now " + old.name() + ",", old::drop);
            } else if (exists) {
                monitor.warn(
                        "The replaced database is kept as %1$s, for what was skipped. When you no longer need it: DROP DATABASE %1$s"
                                .formatted(old.name()));
            }
            return told + (skipped.isEmpty() ? "" : ", without " + NameListFormat.some(skipped));
        }
    }
}
