package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a quoted password as {@code my.cnf} does. Files written for release 0.3 mean the quotes literally, so the server decides. */
final class MariaDbPassword {
    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*?)\\1\\h*(?:#.*)?");
    private static final Pattern ESCAPE = Pattern.compile("\\\\[btnrs\\\\\"']");

    private MariaDbPassword() {}

    /** Returns a client with the unquoted password if that logs in, and otherwise the given one. */
    static MariaDbClientRunner resolve(MariaDbClientRunner literal) throws IOException {
        Matcher quoted = QUOTED.matcher(literal.server().get("password").orElse(""));
        if (!quoted.matches()) {
            return literal;
        }
        String password = ESCAPE.matcher(quoted.group(2))
                .replaceAll(escape -> Matcher.quoteReplacement(escape.group().translateEscapes()));
        MariaDbClientRunner unquoted =
                new MariaDbClientRunner(literal.server().with("password", password), literal.isMySql(), "", "");
        try {
            var _ = unquoted.sqlIfPermitted("DO 0");
            return unquoted;
        } catch (JobFailed e) {
            return literal;
        }
    }
}
