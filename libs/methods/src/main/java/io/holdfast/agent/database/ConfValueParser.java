package io.holdfast.agent.database;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the value of a {@code KEY = VALUE} line as the databases' own configuration files write it. */
final class ConfValueParser {
    private static final Pattern VALUE =
            Pattern.compile(
                    "\\h*+(?<quote>[\"']?)(?<value>.*?)\\k<quote>(?:\\h++[#;](?!\\d).*|\\h*+)");

    private ConfValueParser() {}

    /** The value without quotes and trailing comment. A password may contain both, so it is taken literally. "Disk #2" has no comment. */
    static String read(String key, String text) {
        Matcher value = VALUE.matcher(text);
        return !key.equals("password") && value.matches() ? value.group("value") : text.strip();
    }
}
