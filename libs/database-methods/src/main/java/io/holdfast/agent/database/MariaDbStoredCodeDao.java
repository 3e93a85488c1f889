package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;

import io.holdfast.agent.database.MariaDbObject.Kind;
import io.holdfast.agent.database.MariaDbScriptRunner.Failure;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Lists, reads, creates and drops the <em>code</em> of one database: its views, routines, triggers and events. */
record MariaDbStoredCodeDao(MariaDbClientRunner server, String database, JobMonitor monitor) {
    private static final String OBJECTS_QUERY = """
            SELECT HEX('TRIGGER'), HEX(trigger_name) FROM information_schema.triggers WHERE trigger_schema = DATABASE() ORDER BY action_order;
            SELECT HEX('VIEW'), HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type = 'VIEW';
            SELECT HEX('EVENT'), HEX(event_name) FROM information_schema.events WHERE event_schema = DATABASE();
            SELECT HEX(CONCAT(routine_type)), HEX(routine_name) FROM information_schema.routines WHERE HEX(routine_schema) = HEX(DATABASE())\
            """;

    private static final String DEFINER_FUNCTIONS_QUERY = """
            SELECT HEX(routine_name) FROM information_schema.routines
            WHERE HEX(routine_schema) = HEX(DATABASE()) AND routine_type = 'FUNCTION' AND security_type = 'DEFINER'\
            """;

    /** The definitions that could be read, and the errors for the others. */
    record Read(List<MariaDbCodeDefinition> definitions, Map<MariaDbObject, Failure> failures) {}

    private MariaDbScriptRunner scriptRunner() {
        return new MariaDbScriptRunner(server, database, monitor);
    }

    /** Returns the objects in the order in which they must be created. */
    List<MariaDbObject> list() throws IOException {
        return server.queryRows(monitor, database, OBJECTS_QUERY).stream()
                .map(row -> new MariaDbObject(Kind.of(row.getFirst()), row.getLast()))
                .sorted(Comparator.comparing(MariaDbObject::kind))
                .toList();
    }

    Read read(List<MariaDbObject> objects) throws IOException {
        var result = scriptRunner()
                .runEach(
                        objects,
                        object -> object.statement(
                                "SET character_set_results = binary, sql_quote_show_create = 1; SHOW CREATE %s %s"));
        Read read = new Read(new ArrayList<>(), result.failures());
        List<MariaDbObject> shown = objects.stream()
                .filter(object -> !read.failures().containsKey(object))
                .toList();
        if (shown.size() != result.rows().size()) {
            throw new JobFailed(
                    "The database's client program did not print one definition for each object of " + database);
        }
        for (int i = 0; i < shown.size(); i++) {
            MariaDbObject object = shown.get(i);
            var definition = MariaDbCodeDefinition.parse(object, result.rows().get(i));
            if (definition.isPresent()) {
                read.definitions().add(definition.get());
            } else {
                String why = "the restoring user may not read its definition";
                read.failures().put(object, new Failure(0, 0, why));
            }
        }
        return read;
    }

    /** Drops the objects in reverse order, ignoring failures: a leftover object fails the later step that conflicts with it. */
    void drop(List<MariaDbObject> objects) throws IOException {
        var _ = scriptRunner().runEach(objects.reversed(), MariaDbObject::dropStatement);
    }

    /** Creates the objects kind by kind, events last, so that no event starts if an earlier step fails. */
    void create(List<MariaDbCodeDefinition> definitions, MariaDbFailedObjects failures) throws IOException {
        UnaryOperator<String> unchanged = sql -> sql;
        failures.add(createEach(filterByKind(definitions, Kind::isRoutine), unchanged));
        failures.add(createViews(filterByKind(definitions, Kind.VIEW::equals)));
        failures.add(createEach(filterByKind(definitions, Kind.TRIGGER::equals), unchanged));
        failures.add(createEach(filterByKind(definitions, Kind.EVENT::equals), unchanged));
    }

    private static List<MariaDbCodeDefinition> filterByKind(List<MariaDbCodeDefinition> all, Predicate<Kind> kind) {
        return all.stream().filter(one -> kind.test(one.kind())).toList();
    }

    /**
     * The server refuses a view on a view or function whose definer is missing or has no privileges in this database. So all of
     * them are first made {@code SQL SECURITY INVOKER}, and get their own setting only after everything that uses them.
     */
    private Map<MariaDbObject, Failure> createViews(List<MariaDbCodeDefinition> views) throws IOException {
        if (views.isEmpty()) {
            return Map.of();
        }
        List<String> functions = server.queryNames(monitor, database, DEFINER_FUNCTIONS_QUERY);
        try {
            setSecurity(functions, "INVOKER");
            List<MariaDbCodeDefinition> created = new ArrayList<>();
            Map<MariaDbObject, Failure> failures = createAsInvoker(views, created);
            failures.putAll(createEach(created.reversed(), sql -> sql.replaceFirst("CREATE", "CREATE OR REPLACE")));
            drop(List.copyOf(failures.keySet()));
            return failures;
        } finally {
            setSecurity(functions, "DEFINER");
        }
    }

    /** Tries the failed views again while any succeeds, which puts {@code created} in dependency order. */
    private Map<MariaDbObject, Failure> createAsInvoker(
            List<MariaDbCodeDefinition> views, List<MariaDbCodeDefinition> created) throws IOException {
        Map<MariaDbObject, Failure> failures =
                createEach(views, sql -> sql.replaceFirst(" SQL SECURITY \\w+ ", " SQL SECURITY INVOKER "));
        List<MariaDbCodeDefinition> failed = new ArrayList<>();
        views.forEach(view -> (failures.containsKey(view.object()) ? failed : created).add(view));
        return failed.size() == views.size() ? failures : createAsInvoker(failed, created);
    }

    private void setSecurity(List<String> functions, String security) throws IOException {
        if (!functions.isEmpty()) {
            List<String> statements = functions.stream()
                    .map(name -> "ALTER FUNCTION %s SQL SECURITY %s".formatted(quoteIdentifier(name), security))
                    .toList();
            server.sql(monitor, database, MariaDbScriptRunner.SESSION_SETUP + String.join(";\n", statements));
        }
    }

    private Map<MariaDbObject, Failure> createEach(List<MariaDbCodeDefinition> definitions, UnaryOperator<String> edit)
            throws IOException {
        Map<MariaDbObject, Failure> failures = new LinkedHashMap<>();
        if (!definitions.isEmpty()) {
            String collation = server.collation(monitor, database);
            scriptRunner()
                    .runEach(definitions, one -> one.mapStatement(edit).createScript(collation))
                    .failures()
                    .forEach((one, failure) -> failures.put(one.object(), failure));
        }
        return failures;
    }
}
