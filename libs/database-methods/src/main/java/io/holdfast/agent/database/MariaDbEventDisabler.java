package io.holdfast.agent.database;

import java.io.InputStream;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the status in CREATE and ALTER EVENT statements, so that no event runs in a staging database. There, an enabled
 * event is <em>parked</em>: it gets the status {@code DISABLE ON SLAVE}, which no other event keeps.
 */
public final class MariaDbEventDisabler implements LineFilterStream.Filter {
    private static final String PARKED_STATUS = "DISABLE ON SLAVE";
    private static final int MAX_BUFFERED_BYTES = 1 << 18;

    /** Whitespace and comments. The content of a versioned comment counts as SQL, as it does for the server. */
    private static final String GAP_REGEX = "(?:\\s|/\\*M?!\\d*+|\\*/|/\\*.*?(?:\\*/|\\z)|(?:#|--(?=\\s))[^\\n]*+)*+";

    private static final String WORD_REGEX =
            "(?:[\\w$\\x80-\\xff]++|`(?:[^`]|``)*+`?|\"(?:[^\"]|\"\")*+\"?|'(?:[^'\\\\]|\\\\.|'')*+'?)";

    /** Matches an event statement up to its optional status. Each space stands for a {@link #GAP_REGEX}. */
    private static final Pattern EVENT_HEAD = Pattern.compile(
            (" (?:(?<create>CREATE)|ALTER)\\b (?:OR REPLACE )?"
                            + "(?:DEFINER = <word> (?:@(?:[\\w.$-]++|<word>)|\\( \\))? )?"
                            + "EVENT\\b (?:IF\\b NOT EXISTS\\b )?<name>"
                            + "(?: (?:RENAME\\b TO\\b <name>|(?!(?:ENABLE|DISABLE|COMMENT|DO)\\b)(?:<word>|.)))*+"
                            + " (?<status>ENABLE|DISABLE(?<parked> ON (?:SLAVE|REPLICA))?|)")
                    .replace("<name>", "<word>(?: \\. <word>)?+")
                    .replace(" ", GAP_REGEX)
                    .replace("<word>", WORD_REGEX),
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    private final Change change;
    private final String statementPrefix;
    private final String statementSuffix;
    private final StringBuilder buffered = new StringBuilder();
    private boolean passingThrough;

    /** The new status of enabled and of parked events. */
    public enum Change {
        /** For loading into the staging database. */
        PARK(PARKED_STATUS, "DISABLE"),
        /** For moving from the staging database to the original one. */
        WAKE("ENABLE", "ENABLE"),
        /** For moving to a database with another name. */
        DISABLE("DISABLE", "DISABLE");

        private final String statusIfEnabled;
        private final String statusIfParked;

        Change(String statusIfEnabled, String statusIfParked) {
            this.statusIfEnabled = statusIfEnabled;
            this.statusIfParked = statusIfParked;
        }
    }

    private MariaDbEventDisabler(Change change, String statementPrefix, String statementSuffix) {
        this.change = change;
        this.statementPrefix = statementPrefix;
        this.statementSuffix = statementSuffix;
    }

    public static InputStream filterDump(InputStream dump, Change change) {
        return new LineFilterStream(dump, new MariaDbEventDisabler(change, "/*!50106 CREATE", ";;\n"));
    }

    /** Parks the events in a decoded binary log, whose statements are not normalized. */
    static InputStream filterLog(InputStream log) {
        return new LineFilterStream(log, new MariaDbEventDisabler(Change.PARK, "", "/*!*/;\n"));
    }

    @Override
    public String apply(String part, boolean startsLine) {
        boolean ends = part.isEmpty() || part.endsWith(statementSuffix);
        if (passingThrough || (buffered.isEmpty() && !(startsLine && part.startsWith(statementPrefix)))) {
            passingThrough &= !ends;
            return part;
        }
        buffered.append(part);
        if (!ends && buffered.length() < MAX_BUFFERED_BYTES) {
            return "";
        }
        passingThrough = !ends;
        String statement = rewriteStatus(buffered.toString(), change);
        buffered.setLength(0);
        return statement;
    }

    static String rewriteStatus(String statement, Change change) {
        Matcher head = EVENT_HEAD.matcher(statement);
        if (!head.lookingAt()) {
            return statement;
        }
        String oldStatus = head.group("status").toUpperCase(Locale.ROOT);
        boolean enabled = oldStatus.equals("ENABLE") || (oldStatus.isEmpty() && head.group("create") != null);
        if (!enabled && head.group("parked") == null) {
            return statement;
        }
        return statement.substring(0, head.start("status"))
                + (enabled ? change.statusIfEnabled : change.statusIfParked)
                + " "
                + statement.substring(head.end());
    }
}
