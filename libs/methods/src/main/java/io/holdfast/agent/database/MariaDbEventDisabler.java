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
    private static final String PARKED = "DISABLE ON SLAVE";
    private static final int MOST_HELD = 1 << 18;

    /** Whitespace and comments. The content of a versioned comment counts as SQL, as it does for the server. */
    private static final String GAP =
            "(?:\\s|/\\*M?!\\d*+|\\*/|/\\*.*?(?:\\*/|\\z)|(?:#|--(?=\\s))[^\\n]*+)*+";

    private static final String WORD =
            "(?:[\\w$\\x80-\\xff]++|`(?:[^`]|``)*+`?|\"(?:[^\"]|\"\")*+\"?|'(?:[^'\\\\]|\\\\.|'')*+'?)";

    /** Matches an event statement up to its optional status. Each space stands for a {@link #GAP_REGEX}. */
    private static final Pattern HEAD =
            Pattern.compile(
                    (" (?:(?<create>CREATE)|ALTER)\\b (?:OR REPLACE )?"
                                    + "(?:DEFINER = <word> (?:@(?:[\\w.$-]++|<word>)|\\( \\))? )?"
                                    + "EVENT\\b (?:IF\\b NOT EXISTS\\b )?<name>"
                                    + "(?: (?:RENAME\\b TO\\b <name>|(?!(?:ENABLE|DISABLE|COMMENT|DO)\\b)(?:<word>|.)))*+"
                                    + " (?<status>ENABLE|DISABLE(?<parked> ON (?:SLAVE|REPLICA))?|)")
                            .replace("<name>", "<word>(?: \\. <word>)?+")
                            .replace(" ", GAP)
                            .replace("<word>", WORD),
                    Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    private final Change change;
    private final String first;
    private final String last;
    private final StringBuilder held = new StringBuilder();
    private boolean passing;

    /** The new status of enabled and of parked events. */
    public enum Change {
        /** For loading into the staging database. */
        PARK(PARKED, "DISABLE"),
        /** For moving from the staging database to the original one. */
        WAKE("ENABLE", "ENABLE"),
        /** For moving to a database with another name. */
        DISABLE("DISABLE", "DISABLE");

        private final String enabled;
        private final String parked;

        Change(String enabled, String parked) {
            this.enabled = enabled;
            this.parked = parked;
        }
    }

    private MariaDbEventDisabler(Change change, String first, String last) {
        this.change = change;
        this.first = first;
        this.last = last;
    }

    public static InputStream inDump(InputStream dump, Change change) {
        return new LineFilterStream(
                dump, new MariaDbEventDisabler(change, "/*!50106 CREATE", ";;\n"));
    }

    /** Parks the events in a decoded binary log, whose statements are not normalized. */
    static InputStream inLog(InputStream log) {
        return new LineFilterStream(log, new MariaDbEventDisabler(Change.PARK, "", "/*!*/;\n"));
    }

    @Override
    public String of(String part, boolean begins) {
        boolean ends = part.isEmpty() || part.endsWith(last);
        if (passing || (held.isEmpty() && !(begins && part.startsWith(first)))) {
            passing &= !ends;
            return part;
        }
        held.append(part);
        if (!ends && held.length() < MOST_HELD) {
            return "";
        }
        passing = !ends;
        String statement = changed(held.toString(), change);
        held.setLength(0);
        return statement;
    }

    static String changed(String statement, Change change) {
        Matcher head = HEAD.matcher(statement);
        if (!head.lookingAt()) {
            return statement;
        }
        String was = head.group("status").toUpperCase(Locale.ROOT);
        boolean enabled = was.equals("ENABLE") || (was.isEmpty() && head.group("create") != null);
        if (!enabled && head.group("parked") == null) {
            return statement;
        }
        return statement.substring(0, head.start("status"))
                + (enabled ? change.enabled : change.parked)
                + " "
                + statement.substring(head.end());
    }
}
