package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.database.MariaDbObject.Kind;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/** Warns about ways in which a restored database may differ from what users expect. */
record MariaDbRestoreWarnings(MariaDbClientRunner server, String database, JobMonitor monitor) {
    private static final String EVENTS_QUERY =
            "SELECT HEX(event_name) FROM information_schema.events WHERE event_schema = DATABASE() ORDER BY event_name";

    private static final String MATCHING_CODE_QUERY = """
            SELECT HEX(kind), HEX(name) FROM (
              SELECT 'TRIGGER' AS kind, trigger_name AS name, action_statement AS body FROM information_schema.triggers WHERE trigger_schema = DATABASE()
              UNION ALL SELECT 'VIEW', table_name, view_definition FROM information_schema.views WHERE table_schema = DATABASE()
              UNION ALL SELECT 'EVENT', event_name, event_definition FROM information_schema.events WHERE event_schema = DATABASE()
              UNION ALL SELECT CONCAT(routine_type), routine_name, routine_definition FROM information_schema.routines WHERE routine_schema = DATABASE()
            ) AS bodies WHERE CONVERT(body USING utf8mb4) REGEXP CONVERT(x'<hex>' USING utf8mb4) ORDER BY kind, name\
            """;

    private static final String DEFINERS_QUERY = """
            SELECT HEX(definer) FROM information_schema.triggers WHERE trigger_schema = DATABASE()
            UNION SELECT HEX(definer) FROM information_schema.views WHERE table_schema = DATABASE() AND security_type = 'DEFINER'
            UNION SELECT HEX(definer) FROM information_schema.events WHERE event_schema = DATABASE() AND definer NOT LIKE 'holdfast_guest_%'
            UNION SELECT HEX(definer) FROM information_schema.routines WHERE routine_schema = DATABASE() AND security_type = 'DEFINER'\
            """;

    private static final String ACCOUNTS_QUERY = "SELECT HEX(CONCAT(user, '@', host)) FROM mysql.user";

    /**
     * Warns about definers that the server lacks.
     *
     * @return a suffix for the outcome message, or ""
     */
    String warnOfMissingDefiners() throws IOException {
        List<String> definers = new ArrayList<>(server.queryNames(monitor, database, DEFINERS_QUERY));
        if (definers.isEmpty()) {
            return "";
        }
        if (server.sqlIfPermitted(ACCOUNTS_QUERY).isEmpty()) {
            monitor.say("definers", "not checked without SELECT on mysql.user: " + NameListFormat.abbreviate(definers));
            return "";
        }
        definers.removeAll(server.queryNames(monitor, "", ACCOUNTS_QUERY));
        return warn(
                "This server lacks the definers %s. Their views, triggers, routines and events fail until you run CREATE USER and GRANT for them",
                definers);
    }

    /** The views that the server cannot open, as when their definer has no privileges in the database. */
    List<String> invalidViews() throws IOException {
        List<String> views = server.queryNames(
                monitor,
                database,
                "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type = 'VIEW' ORDER BY 1");
        // Preparing checks the definer's privileges, and runs nothing.
        var runner = new MariaDbScriptRunner(server, database, monitor);
        return List.copyOf(runner.runEach(views, MariaDbRestoreWarnings::probeSql)
                .failures()
                .keySet());
    }

    private static String probeSql(String view) {
        return "SET @query = _utf8mb4 x'%s'; PREPARE probe FROM @query;"
                .formatted(hex("SELECT * FROM " + quoteIdentifier(view)));
    }

    /** Returns a suffix for the outcome message. Never throws, because the restore has already succeeded. */
    String viewsThatNeedGrants() {
        try {
            List<String> views = invalidViews();
            return views.isEmpty()
                    ? ""
                    : ". These views work once their definers have privileges in this database: "
                            + NameListFormat.abbreviate(views)
                            + (server.isMySql() ? ". If mysqldump then refuses one, create it again" : "");
        } catch (IOException e) {
            return ". Its views were not checked: " + e.getMessage();
        }
    }

    /** Returns a suffix for the outcome message that lists the events as disabled, or "" if there are none. */
    String disabledEvents() throws IOException {
        List<String> events = server.queryNames(monitor, database, EVENTS_QUERY);
        return events.isEmpty()
                ? ""
                : ". Its events are disabled: %s. Read each before you start it with ALTER EVENT ... ENABLE"
                        .formatted(NameListFormat.abbreviate(events));
    }

    /**
     * Warns about stored code that still refers to the original database. If that is on this server, removes the triggers and
     * routines among it from {@code code}, since using the copy would run them.
     *
     * @return a suffix for the outcome message, or ""
     */
    String omitReferencesTo(String original, List<MariaDbCodeDefinition> code) throws IOException {
        String qualifier = "(^|[^\\w$.`\"])[`\"]?" + Pattern.quote(original.replace("`", "``")) + "[`\"]?\\s*\\.";
        List<MariaDbObject> referring =
                server.queryRows(monitor, database, MATCHING_CODE_QUERY.replace("<hex>", hex(qualifier))).stream()
                        .map(row -> new MariaDbObject(Kind.of(row.getFirst()), row.getLast()))
                        .toList();
        boolean isBeside = !referring.isEmpty() && server.userDatabases(monitor).contains(original);
        List<MariaDbObject> omitted = referring.stream()
                .filter(one ->
                        isBeside && (one.kind() == Kind.TRIGGER || one.kind().isRoutine()))
                .toList();
        code.removeIf(one -> omitted.contains(one.object()));
        String name = original.replace("%", "%%");
        return warn(
                        "These seem to name the original database %s, and are left out so that the copy cannot change it: %%s. Create them in the copy if you need them"
                                .formatted(name),
                        omitted.stream().map(MariaDbObject::toString).toList())
                + warn(
                        "These seem to name the original database %s, and would read or change it: %%s. Correct them before you use the copy"
                                .formatted(name),
                        referring.stream()
                                .filter(one -> !omitted.contains(one))
                                .map(MariaDbObject::toString)
                                .toList());
    }

    /** {@code ALTER EVENT} makes its user the definer, and the decoded log does not say who that was. */
    void warnOfEventsAlteredInLogs() throws IOException {
        NameListFormat.warn(
                monitor,
                "The logs altered these events, which has removed their definer: %s. They do not run until ALTER DEFINER = ... EVENT ... ENABLE",
                server.queryNames(
                        monitor,
                        database,
                        "SELECT HEX(event_name) FROM information_schema.events WHERE event_schema = DATABASE() AND definer LIKE 'holdfast_guest_%'"));
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(UTF_8));
    }

    private String warn(String format, List<String> names) {
        NameListFormat.warn(monitor, format, names);
        return names.isEmpty() ? "" : ". " + format.formatted(NameListFormat.abbreviate(names));
    }
}
