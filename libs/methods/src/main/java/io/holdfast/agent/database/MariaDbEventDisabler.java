package io.holdfast.agent.database;

import java.io.InputStream;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Changes the status in the statements that make or alter events, so that none runs in a database that is being built. There,
 * an event that was enabled is <em>parked</em>: it has the status {@code DISABLE ON SLAVE}, which no other one keeps.
 */
public final class MariaDbEventDisabler implements LineFilterStream.Filter {
    private static final String PARKED = "DISABLE ON SLAVE";
    private static final int MOST_HELD = 1 << 18;

    /** Spaces and comments. What stands in a comment with a version is read, as the server reads it. */
    private static final String GAP =
            "(?:\\s|/\\*M?!\\d*+|\\*/|/\\*.*?(?:\\*/|\\z)|(?:#|--(?=\\s))[^\\n]*+)*+";

    private static final String WORD =
            "(?:[\\w$\\x80-\\xff]++|`(?:[^`]|``)*+`?|\"(?:[^\"]|\"\")*+\"?|'(?:[^'\\\\]|\\\\.|'')*+'?)";

    /** Up to the status, or to where it would stand. A space means a {@link #GAP}. */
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

    /** What becomes of the enabled events, and of the parked ones. */
    public enum Change {
        /** On the way into a database that is being built. */
        PARK(PARKED, "DISABLE"),
        /** From there into their own database. */
        WAKE("ENABLE", "ENABLE"),
        /** Into any other. */
        DISABLE("DISABLE", "DISABLE");

        private final String enabled;
        private final String parked;

        Change(String enabled, String parked) {
            this.enabled = enabled;
            this.parked = parked;
        }
    }

    /** A statement of interest begins a line with {@code first}, and ends one with {@code last}. */
    private MariaDbEventDisabler(Change change, String first, String last) {
        this.change = change;
        this.first = first;
        this.last = last;
    }

    /** Filters a dump. */
    public static InputStream inDump(InputStream dump, Change change) {
        return new LineFilterStream(
                dump, new MariaDbEventDisabler(change, "/*!50106 CREATE", ";;\n"));
    }

    /** Parks the events in a decoded binary log, which has statements as people wrote them. */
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

    /** Changes one statement. */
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
