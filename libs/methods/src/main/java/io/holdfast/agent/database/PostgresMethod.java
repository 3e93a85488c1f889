package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Dump;
import io.holdfast.agent.stream.Stored;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.Errors;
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
        return Postgres.KIND;
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), Server.CHOOSING);
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoring(
                        List.of(Neighbours.SHARED, Restoring.SKIP_FAILED), Server.CHOOSING)
                .and(List.of(), List.of(Logs.UNTIL));
    }

    @Override
    public Dumping dump(Identifier input) {
        String database = database(input);
        return dump -> dump(Server.of(home, name(), input), database, dump);
    }

    @Override
    public Loading load(Identifier output) {
        var _ = database(output);
        if (output.param(Logs.UNTIL).isPresent()) {
            throw Errors.refused(
                    "Refused output "
                            + output
                            + ": PostgreSQL keeps logs of a whole server, not of one database",
                    "Choose a backup with --at. For any moment, back up the source pgbase://main");
        }
        return stored -> {
            stored.requireTrusted(Restoring.RUNS_AS_CODE);
            return load(Server.of(home, name(), output), output, stored);
        };
    }

    private static String database(Identifier identifier) {
        String name = identifier.location();
        if (!name.matches("[^\\p{Cntrl}]+") || name.getBytes(UTF_8).length > 63) {
            throw Errors.refused(
                    "Refused " + identifier + ": its location is no name of a database",
                    "Write postgres://NAME, of at most 63 bytes");
        }
        return name;
    }

    private static void dump(Server server, String database, Dump dump) throws IOException {
        Postgres postgres =
                Postgres.connect(
                        server,
                        dump.monitor(),
                        Stream.of(database, Postgres.KIND).distinct().toList());
        if (!new PgDatabase(postgres, database).exists(dump.monitor())) {
            throw new JobFailed("There is no database " + database + " on this PostgreSQL server");
        }
        PgArchive.add(postgres, database, dump);
        PgProperties.add(postgres, database, dump);
        PgRoles.add(postgres, database, dump);
    }

    /** Builds the database beside its target, and then gives it the target's name. */
    static String load(Server server, Identifier output, Stored stored) throws IOException {
        String name = database(output);
        String what = "Database " + name;
        JobMonitor monitor = stored.monitor();
        // A session cannot rename its own database.
        Postgres postgres =
                Postgres.connect(
                        server,
                        monitor,
                        Postgres.MAINTENANCE.stream()
                                .filter(other -> !other.equals(name))
                                .toList());
        Neighbours.requireNone(stored, output, postgres::databases);
        PgDatabase target = new PgDatabase(postgres, name);
        PgProperties properties = new PgProperties(stored);
        boolean exists = target.exists(monitor);
        Restoring.requireFree(stored, exists, what);
        PgRoles roles = new PgRoles(postgres, stored);
        target.requireRestorable(monitor, roles.areMissing());
        PgArchive archive = PgArchive.open(postgres, stored);
        String options = properties.createOptions(postgres, name);
        String told = Restoring.told(stored, exists, what);
        if (stored.dryRun()) {
            roles.report();
            archive.report();
            return told + (exists ? ", and its sessions ended" : "");
        }
        try (Restoring restoring = new Restoring(stored)) {
            PgDatabase fresh = new PgDatabase(postgres, restoring.name("new"));
            PgDatabase old = new PgDatabase(postgres, restoring.name("old"));
            roles.create(restoring);
            restoring.unlessDone("Database " + fresh.name(), fresh::discard);
            fresh.create(restoring.lasting(), options);
            Neighbours.requireNone(stored, output, postgres::databases, fresh.name());
            boolean skipFailed = output.has(Restoring.SKIP_FAILED);
            List<String> skipped = archive.load(fresh.name(), properties, skipFailed);
            properties.apply(postgres, fresh.name(), skipFailed);
            monitor.checkCancelled();
            if (exists) {
                target.swap(restoring.lasting(), fresh, old);
            } else {
                fresh.renameTo(restoring.lasting(), target);
            }
            restoring.done();
            roles.report();
            archive.report();
            if (exists && skipped.isEmpty()) {
                restoring.atEnd("The replaced database, now " + old.name() + ",", old::drop);
            } else if (exists) {
                monitor.warn(
                        "The replaced database is kept as %1$s, for what was left out. When you need it no more: DROP DATABASE %1$s"
                                .formatted(old.name()));
            }
            return told + (skipped.isEmpty() ? "" : ", without " + Names.some(skipped));
        }
    }
}
