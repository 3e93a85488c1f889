package io.holdfast.agent.database;

import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites a MariaDB dump so that it loads into a database of any name. It removes the old name from the three places where it
 * occurs. It also batches inserts: a dump has one statement per row, which deduplicates well but loads slowly.
 */
public final class MariaDbDumpRewriter implements LineFilterStream.Filter {
    private static final int MAX_BATCH_BYTES = 1 << 18;
    private static final String NAME_REGEX = "`(?:[^`]|``){1,200}+`";
    private static final Pattern INSERT_PREFIX =
            Pattern.compile("INSERT INTO " + NAME_REGEX + " (?:\\([^()']*+\\) )?VALUES ");
    private static final Pattern ALTER_DATABASE = Pattern.compile("^ALTER DATABASE " + NAME_REGEX + " ");
    private static final Pattern TRIGGER_BODY = Pattern.compile("(?i)\\bEACH\\s+ROW\\b");

    private final Pattern qualifier;
    private final Pattern sequenceCall;
    private final StringBuilder batch = new StringBuilder();
    private String batchPrefix = "";
    private boolean inStoredCode;
    private boolean inTriggerHead;

    private MariaDbDumpRewriter(String database) {
        this.qualifier = qualifierPattern(database);
        this.sequenceCall = Pattern.compile("\\b(nextval|lastval|setval)\\(" + qualifier.pattern());
    }

    /** @param database the name of the dumped database */
    public static InputStream of(InputStream dump, String database) {
        return new LineFilterStream(dump, new MariaDbDumpRewriter(database));
    }

    /** Returns a pattern that matches {@code database.} before a table name, in a {@link LineFilterStream} line. */
    static Pattern qualifierPattern(String database) {
        String name = LineFilterStream.toRaw(database);
        return Pattern.compile("(?<![\\w$.`'\"@-])(?:%s|\"%2$s\"|%2$s)\\."
                .formatted(Pattern.quote(MariaDbClientRunner.quoteIdentifier(name)), Pattern.quote(name)));
    }

    @Override
    public String apply(String part, boolean startsLine) {
        Matcher row = INSERT_PREFIX.matcher(part);
        if (!startsLine || inStoredCode || !part.endsWith(");\n") || !row.lookingAt()) {
            return flushBatch() + (startsLine ? removeDatabaseName(part) : part);
        }
        String before = row.group().equals(batchPrefix) && batch.length() < MAX_BATCH_BYTES ? "" : flushBatch();
        batchPrefix = row.group();
        batch.append(batch.isEmpty() ? batchPrefix : ",").append(part, row.end(), part.length() - 2);
        return before;
    }

    private String flushBatch() {
        String statement = batch.isEmpty() ? "" : batch + ";\n";
        batch.setLength(0);
        return statement;
    }

    private String removeDatabaseName(String line) {
        if (line.startsWith("DELIMITER ")) {
            inStoredCode = !line.strip().equals("DELIMITER ;");
            inTriggerHead = false;
        }
        inTriggerHead |= inStoredCode && line.startsWith("/*!50003 CREATE*/");
        String result = ALTER_DATABASE.matcher(line).replaceFirst("ALTER DATABASE ");
        if (inTriggerHead) {
            Matcher body = TRIGGER_BODY.matcher(result);
            inTriggerHead = !body.find();
            int end = inTriggerHead ? result.length() : body.start();
            return qualifier.matcher(result.substring(0, end)).replaceAll("") + result.substring(end);
        }
        return !inStoredCode && (line.startsWith("  `") || line.startsWith("/*!50001 VIEW"))
                ? sequenceCall.matcher(result).replaceAll("$1(")
                : result;
    }
}
