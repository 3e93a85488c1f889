package io.holdfast.agent.database;

import io.holdfast.agent.database.MariaDbObject.Kind;
import io.holdfast.agent.piece.JobFailed;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Filters a dump as it is piped into the database client. It records which object each line belongs to, so that an error can name its object,
 * and takes out the views, which {@link MariaDbStoredCodeDao} creates. Thread-safe.
 */
final class MariaDbDumpLoadFilter implements LineFilterStream.Filter {
    private static final int MAX_VIEW_BYTES = 64 << 20;
    private static final String NAME_REGEX = "(?<name>`(?:[^`]|``)++`|\"(?:[^\"]|\"\")++\"|[\\w$\\x80-\\xff]++)";
    private static final Pattern TABLE_STATEMENT = Pattern.compile(
            "(?:INSERT INTO |CREATE (?:TABLE|SEQUENCE) |/\\*!40000 ALTER TABLE |(?:DO|SELECT) SETVAL\\()" + NAME_REGEX);
    private static final Pattern CODE_STATEMENT = Pattern.compile(
            "(?is)(?:/\\*!\\d+ )?(?:CREATE|DROP)\\b.{0,800}?(?<= )(?<kind>FUNCTION|PROCEDURE|PACKAGE BODY|PACKAGE|TRIGGER|EVENT|VIEW)\\s+(?:IF (?:NOT )?EXISTS )?"
                    + NAME_REGEX
                    + "?");
    private static final Pattern VIEW_SETTING =
            Pattern.compile("/\\*!50001 SET (character_set_client|collation_connection) += (\\w+)");

    private final NavigableMap<Long, Optional<MariaDbObject>> objectsByLine = new TreeMap<>();
    private final List<MariaDbCodeDefinition> views = new ArrayList<>();
    private final Map<String, String> viewSettings = new HashMap<>();
    private final StringBuilder pendingView = new StringBuilder();
    private long viewBytes;
    private long lineNumber;
    private boolean inStoredCode;
    private boolean inStatement;

    /** The last characters: a statement's end may be split between two parts. */
    private String tail = "";

    /** The object of the statement that begins at a line; empty for settings and the like. */
    synchronized Optional<MariaDbObject> objectAtLine(long number) {
        return Optional.ofNullable(objectsByLine.floorEntry(number)).flatMap(Map.Entry::getValue);
    }

    synchronized List<MariaDbCodeDefinition> views() {
        return List.copyOf(views);
    }

    @Override
    public synchronized String apply(String part, boolean startsLine) throws JobFailed {
        tail = lastCharacters(tail + lastCharacters(part));
        boolean starts = startsLine && !inStatement;
        if (!pendingView.isEmpty() || (starts && !inStoredCode && part.startsWith("/*!50001 CREATE ALGORITHM"))) {
            bufferView(part);
            return "";
        }
        lineNumber += startsLine ? 1 : 0;
        if (starts && part.startsWith("DELIMITER ")) {
            inStoredCode = !part.strip().equals("DELIMITER ;");
        } else if (!starts || !(part.isBlank() || part.startsWith("--"))) {
            if (starts) {
                beginStatement(part);
            }
            inStatement = !tail.endsWith(inStoredCode ? ";;\n" : ";\n");
        }
        return part;
    }

    private static String lastCharacters(String text) {
        return text.substring(Math.max(0, text.length() - 4));
    }

    private void beginStatement(String statement) {
        Matcher setting = VIEW_SETTING.matcher(statement);
        if (setting.lookingAt()) {
            viewSettings.put(setting.group(1), setting.group(2));
        }
        Optional<MariaDbObject> object = objectOf(statement);
        if (!object.equals(objectAtLine(lineNumber))) {
            objectsByLine.put(lineNumber, object);
        }
    }

    private void bufferView(String part) throws JobFailed {
        viewBytes += part.length();
        if (part.isEmpty() || viewBytes > MAX_VIEW_BYTES) {
            throw unreadableViewsError();
        }
        pendingView.append(part);
        if (tail.equals("*/;\n")) {
            String create = pendingView.substring(0, pendingView.length() - 2);
            views.add(MariaDbCodeDefinition.ofView(
                    objectOf(create)
                            .orElseThrow(MariaDbDumpLoadFilter::unreadableViewsError)
                            .name(),
                    viewSettings.getOrDefault("character_set_client", "utf8mb4"),
                    viewSettings.getOrDefault("collation_connection", "utf8mb4_general_ci"),
                    create));
            pendingView.setLength(0);
        }
    }

    private static JobFailed unreadableViewsError() {
        return new JobFailed(
                "The views of this dump are malformed or larger than 64 MiB. Restore it as files, and load it manually");
    }

    private static Optional<MariaDbObject> objectOf(String statement) {
        Matcher table = TABLE_STATEMENT.matcher(statement);
        if (table.lookingAt()) {
            return Optional.of(new MariaDbObject(Kind.TABLE, name(table)));
        }
        Matcher code = CODE_STATEMENT.matcher(statement);
        return code.lookingAt()
                ? Optional.of(new MariaDbObject(Kind.of(code.group("kind")), name(code)))
                : Optional.empty();
    }

    private static String name(Matcher found) {
        String name = found.group("name");
        // A trigger is dumped as it was typed, perhaps with its name on a later line.
        return name == null ? "of unknown name" : MariaDbClientRunner.unquoteIdentifier(LineFilterStream.fromRaw(name));
    }
}
