package io.holdfast.agent.database;

import io.holdfast.agent.database.MariaDbObject.Kind;
import java.util.Iterator;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The definition needed to recreate a view, routine, trigger or event.
 *
 * @param settings assignments of the session variables that the object remembers
 * @param databaseCollation the database's collation when the object was created; empty for a view
 * @param create the {@linkplain LineFilterStream#toRaw raw} statement
 */
record MariaDbCodeDefinition(MariaDbObject object, String settings, String databaseCollation, String create) {
    private static final Pattern ESCAPE = Pattern.compile("\\\\(.)");

    static MariaDbCodeDefinition ofView(String name, String charset, String collation, String create) {
        return new MariaDbCodeDefinition(
                new MariaDbObject(Kind.VIEW, name), settings("", "+00:00", charset, collation), "", create);
    }

    /** Parses a row of {@code SHOW CREATE}; empty where the server hides the statement from this user. */
    static Optional<MariaDbCodeDefinition> parse(MariaDbObject object, String row) {
        Iterator<String> columns = Stream.of(row.split("\t", -1))
                .skip(1)
                .map(MariaDbCodeDefinition::unescape)
                .iterator();
        boolean view = object.kind() == Kind.VIEW;
        String mode = view ? "" : columns.next();
        String zone = object.kind() == Kind.EVENT ? columns.next() : "+00:00";
        String create = columns.next();
        String settings = settings(mode, zone, columns.next(), columns.next());
        return create.equals("NULL")
                ? Optional.empty()
                : Optional.of(new MariaDbCodeDefinition(object, settings, view ? "" : columns.next(), create));
    }

    private static String settings(String mode, String zone, String charset, String collation) {
        return "sql_mode = '%s', time_zone = '%s', character_set_client = '%s', collation_connection = '%s'"
                .formatted(mode, zone, charset, collation);
    }

    private static String unescape(String column) {
        return ESCAPE.matcher(column)
                .replaceAll(escape -> Matcher.quoteReplacement(Character.toString(
                        MariaDbRowDumper.unescape(escape.group(1).charAt(0)))));
    }

    Kind kind() {
        return object.kind();
    }

    MariaDbCodeDefinition mapStatement(UnaryOperator<String> edit) {
        return new MariaDbCodeDefinition(object, settings, databaseCollation, edit.apply(create));
    }

    /** Returns a client script that creates the object and then resets the database to {@code collation}. */
    String createScript(String collation) {
        // Random, so that no body contains it. The client takes at most 15 characters.
        String delimiter = "~" + UUID.randomUUID().toString().substring(24);
        String script = "SET %s;\nDELIMITER %s\n%s\n%2$s\nDELIMITER ;".formatted(settings, delimiter, create);
        return databaseCollation.isEmpty() || databaseCollation.equals(collation)
                ? script
                : "ALTER DATABASE COLLATE '%s';\n%s\nALTER DATABASE COLLATE '%s';"
                        .formatted(databaseCollation, script, collation);
    }
}
