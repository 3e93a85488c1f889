package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/** Tells people where a restored database differs from what they expect. */
record MariaDbCaveats(MariaDb server, String database, JobMonitor monitor) {
    private static final String EVENTS =
            "SELECT HEX(event_name) FROM information_schema.events WHERE event_schema = DATABASE() ORDER BY event_name";

    private static final String CODE_THAT_MATCHES =
            """
            SELECT HEX(CONCAT(kind, ' ', name)) FROM (
              SELECT 'trigger' AS kind, trigger_name AS name, action_statement AS body FROM information_schema.triggers WHERE trigger_schema = DATABASE()
              UNION ALL SELECT 'view', table_name, view_definition FROM information_schema.views WHERE table_schema = DATABASE()
              UNION ALL SELECT 'event', event_name, event_definition FROM information_schema.events WHERE event_schema = DATABASE()
              UNION ALL SELECT 'routine', routine_name, routine_definition FROM information_schema.routines WHERE routine_schema = DATABASE()
            ) AS bodies WHERE CONVERT(body USING utf8mb4) REGEXP CONVERT(x'<hex>' USING utf8mb4) ORDER BY kind, name\
            """;

    /** For an outcome, where the events are disabled; nothing if there are none. */
    String disabledEvents() throws IOException {
        List<String> events = server.names(monitor, database, EVENTS);
        return events.isEmpty()
                ? ""
                : ". Its events are disabled: %s. Read each before you start it with ALTER EVENT ... ENABLE"
                        .formatted(Names.some(events));
    }

    /** Warns of code that still names the database of which this one is a copy. Answers that for an outcome, or nothing. */
    String codeThatNames(String original) throws IOException {
        String qualifier = "(^|[^\\w$.`\"])[`\"]?" + Pattern.quote(original) + "[`\"]?\\s*\\.";
        return warn(
                "These seem to name the original database "
                        + original
                        + ", and would read or change it: %s. Correct them before you use the copy",
                server.names(
                        monitor,
                        database,
                        CODE_THAT_MATCHES.replace(
                                "<hex>", HexFormat.of().formatHex(qualifier.getBytes(UTF_8)))));
    }

    private String warn(String sentence, List<String> names) {
        Names.warn(monitor, sentence, names);
        return names.isEmpty() ? "" : ". " + sentence.formatted(Names.some(names));
    }
}
