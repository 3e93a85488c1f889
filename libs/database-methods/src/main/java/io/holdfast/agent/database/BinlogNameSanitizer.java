package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import io.holdfast.agent.piece.JobFailed;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sanitizes the savepoint and variable names that any database user can put into the decoded log. They are logged in UTF-8 and read in
 * their session's character set, where a quote may vanish and a name become SQL.
 */
final class BinlogNameSanitizer implements LineFilterStream.Filter {
    private static final Pattern SAVEPOINT_PREFIX = Pattern.compile("(?i)SAVEPOINT|ROLLBACK TO");
    private static final Pattern SAVEPOINT_STATEMENT = Pattern.compile(
            "(SAVEPOINT|ROLLBACK TO) (?:`((?:[^`]|``)*+)`|\"((?:[^\"]|\"\")*+)\"|([\\w$\\x80-\\xff]++))\n");
    private static final Pattern PLAIN_VARIABLE = Pattern.compile("SET @`[\\w.$ -]*+`:=");

    private String previousPart = "";

    @Override
    public String apply(String part, boolean startsLine) throws JobFailed {
        String last = previousPart;
        previousPart = part;
        if (last.startsWith("#")
                && last.endsWith("\tUser_var\n")
                && !PLAIN_VARIABLE.matcher(part).lookingAt()) {
            throw unsafeNameError("variable");
        }
        if (!last.endsWith("/*!*/;\n") || !SAVEPOINT_PREFIX.matcher(part).lookingAt()) {
            return part;
        }
        Matcher whole = SAVEPOINT_STATEMENT.matcher(part);
        if (!whole.matches()) {
            throw unsafeNameError("savepoint");
        }
        String name = whole.group(2) != null
                ? whole.group(2).replace("``", "`")
                : whole.group(3) != null ? whole.group(3).replace("\"\"", "\"") : whole.group(4);
        String digest =
                Hashing.sha256().hashString(Ascii.toLowerCase(name), ISO_8859_1).toString();
        return whole.group(1) + " s" + digest.substring(0, 32) + "\n";
    }

    private static JobFailed unsafeNameError(String kind) {
        return new JobFailed(
                "The binary log has a %s whose name could run as SQL; nothing was restored. Choose an earlier time, or omit --until"
                        .formatted(kind));
    }
}
