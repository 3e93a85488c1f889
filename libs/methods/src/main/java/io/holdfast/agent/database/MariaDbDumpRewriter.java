package io.holdfast.agent.database;

import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites a MariaDB dump so that it loads into a database of any name. It removes the old name from the three places where it
 * occurs. It also batches inserts: a dump has one statement per row, which deduplicates well but loads slowly.
 */
public final class MariaDbDumpRewriter implements LineFilterStream.Filter {
    private static final int MOST_JOINED = 1 << 18;
    private static final String NAME = "`(?:[^`]|``){1,200}+`";
    private static final Pattern ROW =
            Pattern.compile("INSERT INTO " + NAME + " (?:\\([^()']*+\\) )?VALUES ");
    private static final Pattern ALTER = Pattern.compile("^ALTER DATABASE " + NAME + " ");
    private static final Pattern TRIGGER_BODY = Pattern.compile("(?i)\\bEACH\\s+ROW\\b");

    private final Pattern qualifier;
    private final Pattern sequence;
    private final StringBuilder rows = new StringBuilder();
    private String insert = "";
    private boolean inCode;
    private boolean inTriggerHead;

    private MariaDbDumpRewriter(String database) {
        this.qualifier = qualifier(database);
        this.sequence = Pattern.compile("\\b(nextval|lastval|setval)\\(" + qualifier.pattern());
    }

    /** @param database the name of the dumped database */
    public static InputStream of(InputStream dump, String database) {
        return new LineFilterStream(dump, new MariaDbDumpRewriter(database));
    }

    /** Returns a pattern that matches {@code database.} before a table name, in a {@link LineFilterStream} line. */
    static Pattern qualifier(String database) {
        String name = LineFilterStream.raw(database);
        return Pattern.compile(
                "(?<![\\w$.`'\"@-])(?:%s|\"%2$s\"|%2$s)\\."
                        .formatted(
                                Pattern.quote(MariaDbClientRunner.quoted(name)),
                                Pattern.quote(name)));
    }

    @Override
    public String of(String part, boolean begins) {
        Matcher row = ROW.matcher(part);
        if (!begins || inCode || !part.endsWith(");\n") || !row.lookingAt()) {
            return joined() + (begins ? rewritten(part) : part);
        }
        String before = row.group().equals(insert) && rows.length() < MOST_JOINED ? "" : joined();
        insert = row.group();
        rows.append(rows.isEmpty() ? insert : ",").append(part, row.end(), part.length() - 2);
        return before;
    }

    private String joined() {
        String statement = rows.isEmpty() ? "" : rows + ";\n";
        rows.setLength(0);
        return statement;
    }

    private String rewritten(String line) {
        if (line.startsWith("DELIMITER ")) {
            inCode = !line.strip().equals("DELIMITER ;");
            inTriggerHead = false;
        }
        inTriggerHead |= inCode && line.startsWith("/*!50003 CREATE*/");
        String result = ALTER.matcher(line).replaceFirst("ALTER DATABASE ");
        if (inTriggerHead) {
            Matcher body = TRIGGER_BODY.matcher(result);
            inTriggerHead = !body.find();
            int end = inTriggerHead ? result.length() : body.start();
            return qualifier.matcher(result.substring(0, end)).replaceAll("")
                    + result.substring(end);
        }
        return !inCode && (line.startsWith("  `") || line.startsWith("/*!50001 VIEW"))
                ? sequence.matcher(result).replaceAll("$1(")
                : result;
    }
}
