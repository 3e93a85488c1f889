package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decides which parts of a binary log concern one database. Backup and restore use the same rule. */
final class BinlogDatabaseMatcher {
    /** These statements are logged with their session's database but change nothing in it. */
    private static final Pattern TRANSACTION_CONTROL = Pattern.compile("XA |SAVEPOINT |ROLLBACK|COMMIT|BEGIN");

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

    /** These change no data, and a replay may lack the privilege for them. */
    private static final Pattern MAINTENANCE_STATEMENT = statement("(?:FLUSH|ANALYZE|OPTIMIZE)\\b");

    /** What a replay can run, unless it names a database. */
    private static final Pattern DEFINITION = statement("(?:TRUNCATE|REPAIR|(?:CREATE|ALTER|DROP|RENAME)"
            + "(?: (?:OR REPLACE|(?:ALGORITHM|DEFINER)=\\S++|SQL SECURITY \\w++|UNIQUE|FULLTEXT|SPATIAL|ONLINE|IGNORE)){0,4}"
            + " (?:TABLES?|INDEX|VIEW|SEQUENCE|PROCEDURE|FUNCTION|TRIGGER|EVENT))\\b");

    /** A string, a comment, or a name (group 1) and any dot after it (group 2). */
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)'(?:[^'\\\\]|\\\\.)*+'|/\\*(?!M?!).*?\\*/|(?:#|--\\s)[^\\n]*+|(`[^`]*+`|\"[^\"]*+\"|[\\w$\\x80-\\xff]++)("
                    + GAP + "\\.)?");

    /** MariaDB does not always log the advance of such a sequence, so the next job refuses the database. */
    private static final Pattern SEQUENCE_DEFAULT = Pattern.compile("(?i)\\bDEFAULT[\\s(]*+NEXT\\s*+VAL");

    private static final Pattern NO_DATABASE = Pattern.compile("(?i)\\d++|NEW|OLD");
    private static final Pattern FIRST_WORD = statement("(\\w{1,20})");

    /** A definition with its object's database as the group. An ALTER that moves a table or partition may change a second one. */
    private static final Pattern QUALIFIED_DEFINITION = statement(
            "(?:CREATE|ALTER(?!.*\\b(?:RENAME|EXCHANGE|CONVERT)\\b))"
                    + "(?: (?:OR REPLACE|(?:ALGORITHM|DEFINER)=\\S++|SQL SECURITY \\w++)){0,4}"
                    + " (?:TABLE|VIEW|SEQUENCE|PROCEDURE|FUNCTION|TRIGGER|EVENT)\\b(?: IF(?: NOT)? EXISTS)? `?([\\w$-]++)`?\\.");

    private final String rawName;
    private final Pattern qualifierPattern;

    /** Finds all that a server might take for the database's name before a dot. */
    private final Pattern anyQualifierPattern;

    BinlogDatabaseMatcher(String name) {
        this.rawName = LineFilterStream.toRaw(name);
        this.qualifierPattern = MariaDbDumpRewriter.qualifierPattern(name);
        this.anyQualifierPattern = Pattern.compile("(?is)(?<![A-Z_$])(?<![A-Z_$]\\d)"
                + Pattern.quote(rawName.replace("`", "``")) + "[`\"]?" + GAP + "\\.");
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
        return !changesNoDatabase(statement)
                && !(definition.lookingAt() && !definition.group(1).equalsIgnoreCase(rawName));
    }

    private static boolean changesNoDatabase(String statement) {
        return TRANSACTION_CONTROL.matcher(statement).lookingAt()
                || ACCOUNT_STATEMENT.matcher(statement).lookingAt()
                || MAINTENANCE_STATEMENT.matcher(statement).lookingAt();
    }

    /**
     * Describes a statement that may change this database, and that a replay into a copy would skip or fail at. In doubt it is one,
     * which costs only a dump.
     */
    Optional<String> findUnreplayable(BinlogEventHead event) throws JobFailed {
        String statement = event.statement();
        if (!event.isQuery() || changesNoDatabase(statement)) {
            return Optional.empty();
        }
        boolean isUnreplayable = matches(event)
                ? !DEFINITION.matcher(statement).lookingAt()
                        || hasQualifiedName(statement)
                        || SEQUENCE_DEFAULT.matcher(statement).find()
                        || event.hasLongStatement()
                        || event.hasFailed()
                : anyQualifierPattern.matcher(statement).find()
                        || (event.hasLongStatement()
                                && DEFINITION.matcher(statement).lookingAt());
        if (!isUnreplayable) {
            return Optional.empty();
        }
        Matcher verb = FIRST_WORD.matcher(statement);
        return Optional.of(
                "a statement (%s ...) that cannot be replayed, such as one that names a database, or that was run without binlog_format = ROW"
                        .formatted(verb.lookingAt() ? verb.group(1) : ""));
    }

    private static boolean hasQualifiedName(String statement) {
        return TOKEN.matcher(statement)
                .results()
                .anyMatch(token -> token.group(2) != null
                        && !NO_DATABASE.matcher(token.group(1)).matches());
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
