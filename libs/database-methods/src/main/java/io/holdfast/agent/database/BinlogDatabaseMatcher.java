package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decides which parts of a binary log concern one database. Backup and restore use the same rule. */
final class BinlogDatabaseMatcher {
    /** These statements are logged with their session's database but change nothing in it. */
    private static final Pattern TRANSACTION_CONTROL = Pattern.compile("XA |SAVEPOINT |ROLLBACK|COMMIT");

    private static final Pattern DDL_VERB = Pattern.compile("(?im)^[ \\t]*+(ALTER|CREATE|DROP|RENAME|TRUNCATE)\\b");

    /** The words between a DDL verb and the object's name. */
    private static final Pattern DDL_KEYWORDS =
            Pattern.compile("(?i)(?:\\s{1,9}(?:OR|REPLACE|TABLE|VIEW|IF|NOT|EXISTS)){0,6}\\s{1,9}");

    private static final Pattern TABLE_NAME = Pattern.compile("`[^`]{1,64}`|\\w{1,64}");

    /** White space and comments, of which an executable one counts as its content. */
    private static final String GAP = "(?:\\s++|/\\*M?!\\d*+|/\\*.*?\\*/|(?:#|--\\s)[^\\n]*+){0,20}+";

    /** Statements about the server's accounts and links, which may have passwords. They too are logged with their session's database. */
    private static final Pattern ACCOUNT_STATEMENT = statement(
            "(?:(?:CREATE(?: OR REPLACE)?|ALTER|DROP|RENAME) (?:USER|ROLE|SERVER)|GRANT|REVOKE|SET (?:PASSWORD|DEFAULT ROLE))\\b");

    /** A definition with its object's database as the group. An ALTER that moves a table or partition may change a second one. */
    private static final Pattern QUALIFIED_DEFINITION = statement(
            "(?:CREATE|ALTER(?!.*\\b(?:RENAME|EXCHANGE|CONVERT)\\b))"
                    + "(?: (?:OR REPLACE|(?:ALGORITHM|DEFINER)=\\S++|SQL SECURITY \\w++)){0,4}"
                    + " (?:TABLE|VIEW|SEQUENCE|PROCEDURE|FUNCTION|TRIGGER|EVENT)\\b(?: IF(?: NOT)? EXISTS)? `?([\\w$-]++)`?\\.");

    private final String rawName;
    private final Pattern qualifierPattern;

    BinlogDatabaseMatcher(String name) {
        this.rawName = LineFilterStream.toRaw(name);
        this.qualifierPattern = MariaDbDumpRewriter.qualifierPattern(name);
    }

    /** @param regex in which each space stands for a {@link #GAP} */
    private static Pattern statement(String regex) {
        return Pattern.compile("(?is)" + (" (?:SET STATEMENT\\b.*?\\bFOR )?" + regex).replace(" ", GAP));
    }

    /** Whether the event shows that its transaction belongs to this database. */
    boolean matches(BinlogEventHead event) throws JobFailed {
        if (!event.database().equals(rawName)) {
            return false;
        }
        String statement = event.statement();
        Matcher definition = QUALIFIED_DEFINITION.matcher(statement);
        return !TRANSACTION_CONTROL.matcher(statement).lookingAt()
                && !ACCOUNT_STATEMENT.matcher(statement).lookingAt()
                && !(definition.lookingAt() && !definition.group(1).equalsIgnoreCase(rawName));
    }

    /** Whether the event is a statement that a replay of this database does not run. */
    boolean isOthersStatement(BinlogEventHead event) throws JobFailed {
        return event.isQuery()
                && !matches(event)
                && !TRANSACTION_CONTROL.matcher(event.statement()).lookingAt();
    }

    /**
     * Reduces a statement from another database's session to its verb, and the table if that follows directly. The rest may be
     * confidential.
     *
     * @return empty unless the statement may change a table of this database
     */
    String redact(String statement) {
        Matcher verb = DDL_VERB.matcher(statement);
        Matcher name = qualifierPattern.matcher(statement);
        if (!verb.find() || !name.find()) {
            return "";
        }
        Matcher table = TABLE_NAME.matcher(statement).region(name.end(), statement.length());
        boolean direct = verb.start() == 0
                && verb.end() < name.start()
                && DDL_KEYWORDS
                        .matcher(statement)
                        .region(verb.end(), name.start())
                        .matches()
                && table.lookingAt();
        return direct ? statement.substring(verb.start(1), table.end()) : verb.group(1) + " ...";
    }
}
