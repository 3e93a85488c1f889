package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;

import com.google.common.collect.Maps;
import io.holdfast.agent.database.MariaDbObject.Kind;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Puts the staging database in the place of the target; MariaDB cannot rename a database. Tables change places in one statement.
 * {@linkplain MariaDbStoredCodeDao Code} cannot move between databases, so the new code is created after that. Old views are renamed out of
 * the way, because a broken one could not be created again; other old code is dropped, and created again when a step fails.
 */
final class MariaDbStagingSwap {
    /** Names are compared as bytes: two databases may differ in case alone. */
    private static final String INBOUND_KEYS_QUERY = """
            SELECT HEX(CONCAT(constraint_schema, '.', table_name, ' (', constraint_name, ') to ', referenced_table_name))
            FROM information_schema.referential_constraints
            WHERE HEX(unique_constraint_schema) = HEX(DATABASE()) AND HEX(constraint_schema) <> HEX(DATABASE())
            AND referenced_table_name IN (SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE())\
            """;

    private final MariaDbClientRunner server;
    private final RestoreUndoLog undoLog;
    private final JobMonitor uncancellable;
    private final JobMonitor monitor;
    private final String target;
    private final String stagingDatabase;
    private final String oldDatabase;

    /** The renaming of a table or view; {@code from} and {@code to} are qualified and quoted. */
    private record Move(String name, String from, String to) {
        Move reversed() {
            return new Move(name, to, from);
        }

        String clause() {
            return from + " TO " + to;
        }
    }

    MariaDbStagingSwap(
            MariaDbClientRunner server,
            RestoreUndoLog undoLog,
            String target,
            String stagingDatabase,
            JobMonitor monitor) {
        this.server = server;
        this.undoLog = undoLog;
        this.uncancellable = undoLog.uncancellableMonitor();
        this.monitor = monitor;
        this.target = target;
        this.stagingDatabase = stagingDatabase;
        this.oldDatabase = undoLog.temporaryName("old");
    }

    /** Refuses a database that other databases reference by foreign keys, because the keys would follow the renamed old tables. */
    static void requireReplaceable(MariaDbClientRunner server, String target, JobMonitor monitor) throws IOException {
        List<String> keys = server.queryNames(monitor, target, INBOUND_KEYS_QUERY);
        if (!keys.isEmpty()) {
            throw new JobFailed(
                    "Database %s is unchanged: replacing it would break foreign keys of other databases: %s. Restore under another name; or drop these keys, restore, and add them again"
                            .formatted(target, NameListFormat.abbreviate(keys)));
        }
    }

    /** Moves the staged tables into the target, creates the stored code, commits the restore and schedules the cleanup. */
    void replace(List<MariaDbCodeDefinition> code, MariaDbFailedObjects failures) throws IOException {
        MariaDbStoredCodeDao live = new MariaDbStoredCodeDao(server, target, uncancellable);
        List<MariaDbObject> dropped = new ArrayList<>(live.list());
        MariaDbStoredCodeDao.Read oldCode = live.read(dropped);
        List<MariaDbObject> oldViews =
                dropped.stream().filter(one -> one.kind() == Kind.VIEW).toList();
        dropped.removeAll(oldViews);
        List<MariaDbCodeDefinition> added = new ArrayList<>(code);
        for (MariaDbCodeDefinition one : oldCode.definitions()) {
            // An unchanged routine stays, and so keeps the grants on it.
            if ((one.kind() == Kind.FUNCTION || one.kind() == Kind.PROCEDURE) && added.remove(one)) {
                dropped.remove(one.object());
            }
        }
        List<Move> out = planMoves(target, oldDatabase);
        Set<String> damaged = unreadableTables(out);
        List<MariaDbObject> viewsAside = new ArrayList<>();
        for (MariaDbObject view : oldViews) {
            String aside = oldDatabase + "_" + viewsAside.size();
            viewsAside.add(new MariaDbObject(Kind.VIEW, aside));
            out.add(new Move(view.name(), qualify(target, view.name()), qualify(target, aside)));
            if (oldCode.failures().containsKey(view)) {
                damaged.add(view.name());
            }
        }
        List<Move> in = planMoves(stagingDatabase, target);
        List<List<String>> defaults = sequenceDefaults(stagingDatabase);
        MariaDbStoredCodeDao staged = new MariaDbStoredCodeDao(server, stagingDatabase, monitor);
        staged.drop(staged.list());
        requireReplaceable(server, target, monitor); // again: the load may have taken hours
        monitor.checkCancelled();

        server.sql(uncancellable, "CREATE DATABASE " + oldDatabase);
        undoLog.onFailure(
                "Database " + oldDatabase + ", with the tables that " + target + " had,", _ -> dropOldIfEmpty());
        undoLog.onFailure(
                "Database " + target + ", without some of its triggers, routines or events,",
                _ -> recreateOldCode(live, oldCode));
        live.drop(dropped);
        swapTables(out, in, damaged);
        retargetSequenceDefaults(defaults);
        adoptCollation();
        undoLog.onFailure(
                "A part of the restore in " + target,
                _ -> live.drop(added.stream().map(MariaDbCodeDefinition::object).toList()));
        live.create(added, failures);

        undoLog.commit();
        undoLog.onClose("Each replaced view, now " + oldDatabase + "_N,", _ -> live.drop(viewsAside));
        undoLog.onClose(
                "Database " + stagingDatabase, _ -> server.sql(uncancellable, "DROP DATABASE " + stagingDatabase));
        undoLog.onClose(
                "The replaced database, now " + oldDatabase + ",",
                _ -> server.sql(uncancellable, "DROP DATABASE " + oldDatabase));
    }

    private static String qualify(String database, String table) {
        return quoteIdentifier(database) + "." + quoteIdentifier(table);
    }

    private List<Move> planMoves(String from, String to) throws IOException {
        return server.tables(monitor, from).stream()
                .map(table -> new Move(table, qualify(from, table), qualify(to, table)))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private Set<String> unreadableTables(List<Move> tables) throws IOException {
        return runAndCollectFailures(tables, table -> "SELECT 1 FROM " + table.from() + " LIMIT 0").stream()
                .map(Move::name)
                .collect(Collectors.toCollection(HashSet::new));
    }

    private Set<Move> runAndCollectFailures(List<Move> moves, Function<Move, String> statement) throws IOException {
        return new MariaDbScriptRunner(server, target, uncancellable)
                .runEach(moves, move -> LineFilterStream.toRaw(statement.apply(move)) + ";")
                .failures()
                .keySet();
    }

    /** Damaged tables come last, one by one: a table that the server can neither read nor rename must be dropped, which is final. */
    private void swapTables(List<Move> out, List<Move> in, Set<String> damaged) throws IOException {
        Predicate<Move> late = move -> damaged.contains(move.name());
        move(Stream.concat(out.stream(), in.stream()).filter(late.negate()).toList());
        for (Move one : out.stream().filter(late).toList()) {
            if (runAndCollectFailures(List.of(one), move -> "RENAME TABLE " + move.clause())
                    .isEmpty()) {
                moveBackOnFailure(List.of(one));
            } else {
                monitor.warn(
                        "The replaced %s is too damaged to be set aside, and is dropped at once".formatted(one.from()));
                // Where the .frm file is damaged, the first DROP TABLE removes only that, and the
                // second one the data.
                new MariaDbStoredCodeDao(server, target, uncancellable)
                        .drop(Stream.of(Kind.VIEW, Kind.TABLE, Kind.TABLE)
                                .map(kind -> new MariaDbObject(kind, one.name()))
                                .toList());
            }
        }
        move(in.stream().filter(late).toList());
    }

    private void move(List<Move> moves) throws IOException {
        if (!moves.isEmpty()) {
            rename(moves.stream());
            moveBackOnFailure(moves);
        }
    }

    private void moveBackOnFailure(List<Move> moves) {
        undoLog.onFailure(
                "A part of the restore in " + target,
                _ -> rename(moves.reversed().stream().map(Move::reversed)));
    }

    private void rename(Stream<Move> moves) throws IOException {
        executeInTarget("RENAME TABLE " + moves.map(Move::clause).collect(Collectors.joining(", ")));
    }

    private void executeInTarget(String statements) throws IOException {
        server.sql(uncancellable, target, MariaDbScriptRunner.SESSION_SETUP + statements);
    }

    private void adoptCollation() throws IOException {
        String was = server.collation(uncancellable, target);
        executeInTarget("ALTER DATABASE COLLATE '" + server.collation(uncancellable, stagingDatabase) + "'");
        undoLog.onFailure(
                "The backup's collation in " + target, _ -> executeInTarget("ALTER DATABASE COLLATE '" + was + "'"));
    }

    /** Recreates the dropped objects of the original database. */
    private void recreateOldCode(MariaDbStoredCodeDao live, MariaDbStoredCodeDao.Read oldCode) throws IOException {
        Set<MariaDbObject> present = Set.copyOf(live.list());
        MariaDbFailedObjects lost = new MariaDbFailedObjects(target, true);
        lost.add(Maps.filterKeys(oldCode.failures(), object -> !present.contains(object)));
        live.create(
                oldCode.definitions().stream()
                        .filter(one -> !present.contains(one.object()))
                        .toList(),
                lost);
        if (!lost.objects().isEmpty()) {
            throw new JobFailed("cannot create " + NameListFormat.abbreviate(lost.descriptions()));
        }
    }

    private void dropOldIfEmpty() throws IOException {
        if (!server.tables(uncancellable, oldDatabase).isEmpty()) {
            throw new JobFailed("they could not be moved back");
        }
        server.sql(uncancellable, "DROP DATABASE " + oldDatabase);
    }

    /** Table, column and default of each column that takes its values from a sequence. */
    private List<List<String>> sequenceDefaults(String database) throws IOException {
        return server.queryRows(
                uncancellable,
                database,
                ("SELECT HEX(table_name), HEX(column_name), HEX(column_default) FROM information_schema.columns WHERE table_schema = DATABASE()"
                                + " AND LOCATE('`%s`.', column_default) AND table_name NOT IN (SELECT table_name FROM information_schema.views WHERE table_schema = DATABASE())")
                        .formatted(database));
    }

    /** A table that has moved still names its sequences at their old place, and cannot be opened unless they are there. */
    private void retargetSequenceDefaults(List<List<String>> defaults) throws IOException {
        if (defaults.isEmpty()) {
            return;
        }
        List<String> sequences = server.queryNames(
                uncancellable,
                target,
                "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type = 'SEQUENCE'");
        List<String> steps = new ArrayList<>();
        sequences.forEach(name -> steps.add("CREATE SEQUENCE " + stagingDatabase + "." + quoteIdentifier(name)));
        for (List<String> column : defaults) {
            steps.add("ALTER TABLE %s ALTER %s SET DEFAULT (%s)"
                    .formatted(
                            quoteIdentifier(column.get(0)),
                            quoteIdentifier(column.get(1)),
                            column.get(2).replace(quoteIdentifier(stagingDatabase) + ".", "")));
        }
        sequences.forEach(name -> steps.add("DROP SEQUENCE " + stagingDatabase + "." + quoteIdentifier(name)));
        executeInTarget("SET system_versioning_alter_history = KEEP; " + String.join("; ", steps));
    }
}
