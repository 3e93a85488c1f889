package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDb.quoted;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Program;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Puts one database in the place of another, which MariaDB cannot rename. Tables change places in one statement. Views,
 * triggers, routines and events, the <em>code</em>, cannot move: they are dropped before, and made again after. When a step
 * fails, the tables go back and the old code is made again.
 */
final class MariaDbSwap {
    /** A transaction that is open on the old tables holds up the swap no longer. */
    private static final String PATIENCE = "SET lock_wait_timeout = 60, foreign_key_checks = 0; ";

    private static final String TABLES =
            "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type ";

    private static final String CODE =
            """
            SELECT HEX('TRIGGER'), HEX(trigger_name) FROM information_schema.triggers WHERE trigger_schema = DATABASE()
            UNION ALL SELECT HEX('VIEW'), HEX(table_name) FROM information_schema.views WHERE table_schema = DATABASE()
            UNION ALL SELECT HEX('EVENT'), HEX(event_name) FROM information_schema.events WHERE event_schema = DATABASE()
            UNION ALL SELECT HEX(routine_type), HEX(routine_name) FROM information_schema.routines WHERE routine_schema = DATABASE()\
            """;

    /** Names are compared as bytes: two databases may differ in case alone. */
    private static final String KEYS_OF_OTHERS =
            """
            SELECT HEX(CONCAT(constraint_schema, '.', table_name, ' (', constraint_name, ') to ', referenced_table_name))
            FROM information_schema.referential_constraints
            WHERE HEX(unique_constraint_schema) = HEX(DATABASE()) AND HEX(constraint_schema) <> HEX(DATABASE())
            AND referenced_table_name IN (SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE())\
            """;

    private final MariaDb server;
    private final Restoring restoring;
    private final JobMonitor lasting;

    MariaDbSwap(MariaDb server, Restoring restoring) {
        this.server = server;
        this.restoring = restoring;
        this.lasting = restoring.lasting();
    }

    /** Refuses a database to whose tables another one has foreign keys, for these would follow the old tables. */
    static void requireReplaceable(MariaDb server, String target, JobMonitor monitor)
            throws IOException {
        List<String> keys = server.names(monitor, target, KEYS_OF_OTHERS);
        if (!keys.isEmpty()) {
            throw new JobFailed(
                    ("Database %s stays as it is: replacing it would break foreign keys of other databases: %s."
                                    + " Restore under another name; or drop these keys, restore, and add them again")
                            .formatted(target, Names.some(keys)));
        }
    }

    /**
     * Makes {@code target} what {@code fresh} is, ends the restore, and drops what is left of both.
     *
     * @param events what becomes of those that are parked in {@code fresh}
     */
    void replace(String target, String fresh, MariaDbEvents.Change events, JobMonitor monitor)
            throws IOException {
        requireReplaceable(server, target, monitor); // again: the load may have taken hours
        byte[] newCode =
                MariaDbEvents.inDump(new ByteArrayInputStream(code(fresh, monitor)), events)
                        .readAllBytes();
        byte[] oldCode;
        try {
            oldCode = code(target, monitor);
        } catch (JobFailed e) {
            throw new JobFailed(
                    "Database %s stays as it is: it could not be put back if the restore failed. Restore under another name, or drop it. %s"
                            .formatted(target, e.getMessage()));
        }
        String old = restoring.name("old");
        List<String> oldTables = tables(target, "<> 'VIEW'");
        List<String> newTables = tables(fresh, "<> 'VIEW'");
        List<List<String>> defaults = defaultsOfSequences(fresh);
        String oldCollation = collation(target);
        requireReplaceable(server, target, monitor); // and the dumps of the code minutes
        dropCode(fresh);
        monitor.checkCancelled();

        server.sql(lasting, "", "CREATE DATABASE " + old);
        restoring.unlessDone(
                "Database " + old + ", with the tables that " + target + " had,",
                _ -> dropEmpty(old));
        restoring.unlessDone(
                "Database " + target + ", without its views, triggers and routines,",
                _ -> {
                    dropCode(target);
                    load(target, target, oldCode, oldCollation);
                });
        dropCode(target);
        rename(moves(oldTables, target, old), moves(newTables, fresh, target));
        restoring.unlessDone(
                "A part of the restore in " + target,
                _ -> {
                    dropCode(target);
                    rename(moves(newTables, target, fresh), moves(oldTables, old, target));
                });
        pointAtOwnSequences(target, fresh, defaults);
        load(target, fresh, newCode, collation(fresh));
        restoring.done();
        restoring.atEnd(
                "Database " + fresh, _ -> server.sql(lasting, "", "DROP DATABASE " + fresh));
        restoring.atEnd(
                "The replaced database, now " + old + ",",
                _ -> server.sql(lasting, "", "DROP DATABASE " + old));
    }

    private List<String> tables(String database, String type) throws IOException {
        return server.names(lasting, database, TABLES + type);
    }

    private String collation(String database) throws IOException {
        return server.sql(lasting, database, "SELECT @@collation_database");
    }

    private void dropEmpty(String database) throws IOException {
        if (!tables(database, "<> 'VIEW'").isEmpty()) {
            throw new JobFailed("they could not be moved back");
        }
        server.sql(lasting, "", "DROP DATABASE " + database);
    }

    /** Routines first: a view may call one. Events last: they may start at once. */
    private byte[] code(String database, JobMonitor monitor) throws IOException {
        Program dumper = server.dumper().and("--no-data", "--skip-lock-tables");
        ByteArrayOutputStream code = new ByteArrayOutputStream();
        code.write(
                dumper.and("--no-create-info", "--routines", "--triggers", "--", database)
                        .bytes(monitor, ""));
        List<String> views = tables(database, "= 'VIEW'");
        if (!views.isEmpty()) {
            code.write(dumper.and("--skip-triggers", "--", database).and(views).bytes(monitor, ""));
        }
        code.write(
                dumper.and("--no-create-info", "--skip-triggers", "--events", "--", database)
                        .bytes(monitor, ""));
        return code.toByteArray();
    }

    private void load(String database, String madeOf, byte[] code, String collation)
            throws IOException {
        server.sql(lasting, database, "ALTER DATABASE COLLATE '" + collation + "'");
        server.client(database)
                .run(lasting, MariaDbScript.of(new ByteArrayInputStream(code), madeOf));
    }

    private void dropCode(String database) throws IOException {
        StringBuilder drops = new StringBuilder(PATIENCE);
        for (List<String> one : server.rows(lasting, database, CODE)) {
            drops.append("DROP %s IF EXISTS %s; ".formatted(one.getFirst(), quoted(one.getLast())));
        }
        server.sql(lasting, database, drops + "DO 0");
    }

    private static Stream<String> moves(List<String> tables, String from, String to) {
        return tables.stream()
                .map(table ->
                        "%s.%s TO %s.%s"
                                .formatted(quoted(from), quoted(table), quoted(to), quoted(table)));
    }

    private void rename(Stream<String> first, Stream<String> then) throws IOException {
        String moves = Stream.concat(first, then).collect(Collectors.joining(", "));
        if (!moves.isEmpty()) {
            server.sql(lasting, "", PATIENCE + "RENAME TABLE " + moves);
        }
    }

    /** Table, column and default of each column that takes its values from a sequence. */
    private List<List<String>> defaultsOfSequences(String database) throws IOException {
        return server.rows(
                lasting,
                database,
                "SELECT HEX(table_name), HEX(column_name), HEX(column_default) FROM information_schema.columns"
                        + " WHERE table_schema = DATABASE() AND LOCATE('`"
                        + database
                        + "`.', column_default)"
                        + " AND table_name NOT IN (SELECT table_name FROM information_schema.views WHERE table_schema = DATABASE())");
    }

    /** A table that has moved still names its sequences at their old place, and cannot be opened unless they are there. */
    private void pointAtOwnSequences(String target, String fresh, List<List<String>> defaults)
            throws IOException {
        if (defaults.isEmpty()) {
            return;
        }
        List<String> sequences = tables(target, "= 'SEQUENCE'");
        List<String> steps = new ArrayList<>();
        sequences.forEach(name -> steps.add("CREATE SEQUENCE " + fresh + "." + quoted(name)));
        for (List<String> column : defaults) {
            steps.add(
                    "ALTER TABLE %s ALTER %s SET DEFAULT (%s)"
                            .formatted(
                                    quoted(column.get(0)),
                                    quoted(column.get(1)),
                                    column.get(2).replace(quoted(fresh) + ".", "")));
        }
        sequences.forEach(name -> steps.add("DROP SEQUENCE " + fresh + "." + quoted(name)));
        server.sql(
                lasting,
                target,
                PATIENCE
                        + "SET system_versioning_alter_history = KEEP; "
                        + String.join("; ", steps));
    }
}
