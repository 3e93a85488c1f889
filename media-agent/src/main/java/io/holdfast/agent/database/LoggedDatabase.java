package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import java.util.regex.Pattern;

/** Tells what of a binary log concerns one database. A backup keeps by this what a restore chooses by it. */
final class LoggedDatabase {
    /** These have the database of their session, and change nothing in it. */
    private static final Pattern CONTROL = Pattern.compile("XA |SAVEPOINT |ROLLBACK|COMMIT");

    private static final Pattern CHANGES =
            Pattern.compile("(?im)^[ \\t]*+(ALTER|CREATE|DROP|RENAME|TRUNCATE)\\b");

    private final String inLog;
    private final Pattern named;

    LoggedDatabase(String name) {
        this.inLog = new String(name.getBytes(UTF_8), ISO_8859_1);
        this.named = MariaDbScript.qualifier(name);
    }

    /** Whether the event makes its transaction one of this database. */
    boolean owns(BinlogEvent event) throws JobFailed {
        return event.database().equals(inLog) && !CONTROL.matcher(event.statement()).lookingAt();
    }

    /** Whether a statement from a session in another database may change a table of this one. */
    boolean isNamedIn(String statement) {
        return CHANGES.matcher(statement).find() && named.matcher(statement).find();
    }
}
