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
import java.util.UUID;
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
        return new Parameters(List.of(), DatabaseConnectionConfig.SERVER_PARAMS);
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(
                        List.of(SharedServerGuard.SHARED_FLAG, RestoreUndoLog.SKIP_FAILED),
                        DatabaseConnectionConfig.SERVER_PARAMS)
                .and(List.of(), List.of(PitrLogs.UNTIL_PARAM));
    }

    @Override
    public Dumper dump(Identifier input) {
        String database = database(input);
        return dump -> dump(DatabaseConnectionConfig.of(home, name(), input), database, dump);
    }

    @Override
    public Loader load(Identifier output) {
        var _ = database(output);
        if (output.param(PitrLogs.UNTIL_PARAM).isPresent()) {
            throw RpcErrors.refused(
                    "Refused output %s: PostgreSQL keeps logs of a whole server, not of one database".formatted(output),
                    "Choose a backup with --at. For point-in-time restores, back up the source pgbase://main");
        }
        return stored -> {
            stored.requireTrusted(RestoreUndoLog.UNTRUSTED_DUMP_MESSAGE);
            DatabaseConnectionConfig server = DatabaseConnectionConfig.of(home, name(), output);
            PgClientRunner postgres = connectForRestore(server, stored);
            ServerIdentity.requireOtherServer(stored, server, () -> ServerIdentity.of(postgres, stored.monitor()));
            for (UUID killed : stored.killedRestores(home, output)) {
                PgDatabaseAdmin staging = new PgDatabaseAdmin(postgres, RestoreUndoLog.temporaryName("new", killed));
                if (staging.exists(stored.monitor())) {
                    staging.discard(stored.monitor());
                }
            }
            if (!new PgDatabaseSettings(stored).usesTablespaces()) {
                String folder =
                        postgres.sql(stored.monitor(), "SELECT setting FROM pg_settings WHERE name = 'data_directory'");
                DatabaseSpaceCheck.require(server, folder, stored, PgDumpArchive.ARCHIVE_FILE);
            }
            return load(server, output, stored);
        };
    }

    /** Before it reports a server that is down, it checks what needs none. */
    private static PgClientRunner connectForRestore(DatabaseConnectionConfig server, StoredDump stored)
            throws IOException {
        server.requireVerified();
        try {
            return PgClientRunner.connect(server, stored.monitor(), PgClientRunner.MAINTENANCE_DATABASES);
        } catch (JobFailed e) {
            PgClientRunner absent = new PgClientRunner(server, new PgVersion(10, 0), PgClientRunner.KIND);
            if (absent.answers(stored.monitor())) {
                throw e;
            }
            var _ = PgDumpArchive.open(absent, stored);
            throw RestoreUndoLog.serverDown(server, String.valueOf(e.getMessage()));
        }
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

    private static void dump(DatabaseConnectionConfig server, String database, DumpWriter dump) throws IOException {
        PgClientRunner postgres = PgClientRunner.connect(
                server,
                dump.monitor(),
                Stream.of(database, PgClientRunner.KIND).distinct().toList());
        if (!new PgDatabaseAdmin(postgres, database).exists(dump.monitor())) {
            throw new JobFailed("There is no database " + database + " on this PostgreSQL server");
        }
        ServerIdentity.of(postgres, dump.monitor()).noteIn(dump);
        PgDumpArchive.backUp(postgres, database, dump);
        DatabaseSpaceCheck.note(
                dump,
                postgres.sql(
                        dump.monitor(),
                        "SELECT pg_database_size(" + PgClientRunner.textExpression(database) + "::name)"));
        PgDatabaseSettings.backUp(postgres, database, dump);
        PgRoles.backUp(postgres, database, dump);
    }

    /** Loads the dump into a staging database, then renames it to the target. */
    static String load(DatabaseConnectionConfig server, Identifier output, StoredDump stored) throws IOException {
        String name = database(output);
        String what = "Database " + name;
        JobMonitor monitor = stored.monitor();
        // A session cannot rename its own database.
        PgClientRunner postgres = PgClientRunner.connect(
                server,
                monitor,
                PgClientRunner.MAINTENANCE_DATABASES.stream()
                        .filter(other -> !other.equals(name))
                        .toList());
        SharedServerGuard.requireNoOtherDatabases(stored, output, postgres::databases);
        PgDatabaseAdmin target = new PgDatabaseAdmin(postgres, name);
        PgDatabaseSettings properties = new PgDatabaseSettings(stored);
        boolean exists = target.exists(monitor);
        RestoreUndoLog.checkDumpProgram(
                stored, exists, postgres.programs("pg_dump").getFirst());
        RestoreUndoLog.checkOverwrite(stored, exists, what);
        PgRoles roles = new PgRoles(postgres, stored);
        target.requireRestorable(monitor, roles.hasMissingRoles());
        PgDumpArchive archive = PgDumpArchive.open(postgres, stored);
        boolean skipFailed = output.has(RestoreUndoLog.SKIP_FAILED);
        if (!skipFailed) {
            archive.requireExtensions();
        }
        properties.requireLocales(postgres);
        String options = properties.createOptions(postgres, name);
        String summary = RestoreUndoLog.outcomeMessage(stored, exists, what);
        if (stored.dryRun()) {
            roles.logWarnings();
            archive.warnOfDisabledSubscriptions();
            return summary + (exists ? ", and its sessions ended" : "");
        }
        try (RestoreUndoLog undoLog = new RestoreUndoLog(stored)) {
            PgDatabaseAdmin staging = new PgDatabaseAdmin(postgres, undoLog.temporaryName("new"));
            PgDatabaseAdmin old = new PgDatabaseAdmin(postgres, undoLog.temporaryName("old"));
            roles.create(undoLog);
            undoLog.onFailure("Database " + staging.name(), staging::discard);
            staging.create(undoLog.uncancellableMonitor(), options);
            SharedServerGuard.requireNoOtherDatabases(stored, output, postgres::databases, staging.name());
            List<String> skipped = archive.load(staging.name(), properties, skipFailed);
            properties.apply(postgres, staging.name(), skipFailed);
            monitor.checkCancelled();
            if (exists) {
                target.swap(undoLog.uncancellableMonitor(), staging, old);
            } else {
                staging.renameTo(undoLog.uncancellableMonitor(), target);
            }
            undoLog.commit();
            roles.logWarnings();
            archive.warnOfDisabledSubscriptions();
            if (exists && skipped.isEmpty()) {
                undoLog.onClose("The replaced database, now " + old.name() + ",", old::drop);
            } else if (exists) {
                monitor.warn(
                        "The replaced database is kept as %1$s, for what was skipped. When you no longer need it: DROP DATABASE %1$s"
                                .formatted(old.name()));
            }
            return summary + (skipped.isEmpty() ? "" : ", without " + NameListFormat.abbreviate(skipped));
        }
    }
}
