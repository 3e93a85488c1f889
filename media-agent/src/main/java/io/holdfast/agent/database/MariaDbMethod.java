package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDb.quoted;

import io.holdfast.agent.database.MariaDbEvents.Change;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Dump;
import io.holdfast.agent.stream.Stored;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.wire.Errors;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Letters;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The methods {@code mariadb://DATABASE} and {@code mysql://DATABASE}: one database as statements, and of MariaDB its
 * {@link Binlogs}.
 *
 * @param home the agent's folder
 */
record MariaDbMethod(String name, String version, Path home) implements StreamMethod {
    private static final String DUMP = "dump.sql";
    private static final String DATABASE = "[\\p{L}\\p{N}_$][\\p{L}\\p{N}_$ .-]{0,63}";
    private static final int HEAD_BYTES = 1 << 14;

    private static final String WITHOUT_TRANSACTIONS =
            """
            SELECT HEX(table_name) FROM information_schema.tables t JOIN information_schema.engines e ON t.engine = e.engine
            WHERE table_schema = DATABASE() AND e.transactions <> 'YES' LIMIT 1\
            """;

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), Server.CHOOSING);
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoring(List.of(Neighbours.SHARED), Server.CHOOSING)
                .and(List.of(), List.of(Logs.UNTIL));
    }

    @Override
    public Dumping dump(Identifier input) {
        String database = database(input);
        return dump -> {
            try {
                dump(server(input), database, dump);
            } catch (JobFailed e) {
                throw withNextStep(e);
            }
        };
    }

    private static JobFailed withNextStep(JobFailed failure) {
        String said = String.valueOf(failure.getMessage());
        return said.contains("references invalid table") || said.contains("as a definer")
                ? new JobFailed(
                        said
                                + ". No dump can be made while a view is broken: mend it with CREATE OR REPLACE VIEW, or drop it, and back up again")
                : failure;
    }

    @Override
    public Loading load(Identifier output) {
        String database = database(output);
        if (MariaDb.OF_THE_SERVER.contains(Letters.lower(database))) {
            throw Errors.refused(
                    "Refused output " + output + ": that database is the server's own",
                    "Restore it under another name, and copy what you need");
        }
        Optional<Instant> until = Logs.until(output);
        return stored -> {
            stored.requireTrusted(Restoring.RUNS_AS_CODE);
            MariaDb server = server(output);
            Neighbours.requireNone(stored, output, server::databases);
            return load(server, output, until, stored);
        };
    }

    private MariaDb server(Identifier identifier) throws IOException {
        return new MariaDb(Server.of(home, name, identifier), name.equals("mysql"), "", "");
    }

    private String database(Identifier identifier) {
        if (!identifier.location().matches(DATABASE)) {
            throw Errors.refused(
                    "Refused " + identifier + ": its location is no name of a database",
                    "Write " + name + "://NAME, of at most 64 letters, digits, spaces and '_$.-'");
        }
        return identifier.location();
    }

    private static void dump(MariaDb server, String database, Dump dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        dump.note("name", database);
        dump.note("collation", server.sql(monitor, database, "SELECT @@collation_database"));
        Optional<Binlogs> logs = Binlogs.of(server, monitor);
        List<String> unsafe = server.names(monitor, database, WITHOUT_TRANSACTIONS);
        if (!unsafe.isEmpty()) {
            monitor.say(
                    database,
                    "writers wait for the dump: table "
                            + unsafe.getFirst()
                            + " has no transactions");
        }
        boolean locks = !unsafe.isEmpty();
        String position =
                add(statements(server, database, locks, logs.isPresent(), monitor), logs, dump);
        if (logs.isEmpty()) {
            return;
        }
        Logs.add(
                dump,
                position,
                () -> server.sql(monitor, "", "SELECT UNIX_TIMESTAMP()"),
                (from, into) -> logs.get().add(database, from, into));
    }

    /** Stores and closes them. @return where they stand in the logs */
    private static String add(InputStream statements, Optional<Binlogs> logs, Dump dump)
            throws IOException {
        try (InputStream in = new BufferedInputStream(statements)) {
            in.mark(HEAD_BYTES);
            String position = logs.isEmpty() ? "" : logs.get().position(in.readNBytes(HEAD_BYTES));
            in.reset();
            dump.add(DUMP, in);
            return position;
        }
    }

    private static InputStream statements(
            MariaDb server, String database, boolean locks, boolean hasLogs, JobMonitor monitor)
            throws IOException {
        if (MariaDbTable.mayBeInexact(server, database, monitor)) {
            List<MariaDbTable> tables = MariaDbTable.of(server, database, monitor);
            if (tables.stream().anyMatch(MariaDbTable::isInexact)) {
                return MariaDbRows.open(server, database, tables, locks, monitor);
            }
        }
        return server.dumper()
                .and(
                        "--routines",
                        "--events",
                        "--triggers",
                        "--hex-blob",
                        "--skip-extended-insert",
                        "--skip-add-locks",
                        "--no-autocommit",
                        locks ? "--lock-tables" : "--single-transaction")
                .and(hasLogs ? List.of("--master-data=2") : List.of())
                .and("--", database)
                .output(monitor, InputStream.nullInputStream());
    }

    private static String load(
            MariaDb server, Identifier output, Optional<Instant> until, Stored stored)
            throws IOException {
        String database = output.location();
        JobMonitor monitor = stored.monitor();
        String what = "Database " + database;
        boolean exists = server.databases(monitor).contains(database);
        Restoring.requireFree(stored, exists, what);
        if (exists) {
            MariaDbSwap.requireReplaceable(server, database, monitor);
        }
        Stored base = Logs.base(stored, until);
        String collation = Restoring.word(base, "collation");
        String original =
                base.note("name")
                        .filter(name -> name.matches(DATABASE))
                        .orElseThrow(() -> new JobFailed("This backup is no dump of this method"));
        String told =
                Restoring.told(stored, exists, what)
                        + until.map(moment -> " as it was before " + moment).orElse("");
        if (stored.dryRun()) {
            return told;
        }
        try (Restoring restoring = new Restoring(stored)) {
            String fresh = restoring.name("new");
            create(server, fresh, collation, restoring);
            Neighbours.requireNone(stored, output, server::databases, fresh);
            InputStream script =
                    MariaDbScript.of(MariaDbEvents.inDump(base.open(DUMP), Change.PARK), original);
            boolean renamed = !database.equals(original);
            MariaDbCaveats caveats = new MariaDbCaveats(server, fresh, monitor);
            server.client(fresh).run(monitor, script);
            if (until.isPresent()) {
                MariaDb guest = guest(server, fresh, restoring);
                Binlogs.play(server, guest, base, original, fresh, until.get());
                server.sql(monitor, "", "DROP USER " + guest.account());
            }
            String more = renamed ? caveats.disabledEvents() + caveats.codeThatNames(original) : "";
            if (!exists) {
                create(server, database, collation, restoring);
            }
            new MariaDbSwap(server, restoring)
                    .replace(database, fresh, renamed ? Change.DISABLE : Change.WAKE, monitor);
            return told + more;
        }
    }

    private static void create(
            MariaDb server, String database, String collation, Restoring restoring)
            throws IOException {
        server.sql(
                restoring.lasting(),
                "",
                "CREATE DATABASE " + quoted(database) + " COLLATE '" + collation + "'");
        restoring.unlessDone(
                "Database " + database,
                lasting -> server.sql(lasting, "", "DROP DATABASE " + quoted(database)));
    }

    private static MariaDb guest(MariaDb server, String database, Restoring restoring)
            throws IOException {
        MariaDb guest = server.as(restoring.name("guest"));
        server.admit(guest, database, restoring.lasting());
        restoring.unlessDone(
                "User " + guest.account(),
                lasting -> server.sql(lasting, "", "DROP USER IF EXISTS " + guest.account()));
        return guest;
    }
}
