package io.holdfast.agent.stream;

import java.util.regex.Pattern;

/**
 * Cuts the values that PostgreSQL and MariaDB quote in English out of any program's messages, because nodes can read a job's log. It
 * serves users' scripts, whose messages are unknown; the built-in methods pass only what they know to have no data. Pure.
 */
final class RowDataFilter {
    /** What introduces a value. The rest of the line goes, since a value may contain any delimiter. */
    private static final Pattern VALUE_PATTERN = Pattern.compile(String.join(
            "|",
            "\\bKey \\(.*?\\)=",
            "\\bFailing row contains ",
            "\\bCOPY .*?, line \\d+(, column .*?)?: ",
            "\\binvalid input (syntax|value) for .*?: ",
            "\\bvalue (?=\".*\" is out of range)",
            "\\bvalue out of range: ",
            "\\bJSON data, line \\d+: ",
            "\\bDuplicate entry ",
            "\\b(Incorrect|incorrect) \\w+ value: ",
            "\\bsyntax to use near ",
            "^(INSERT|REPLACE) (IGNORE )?INTO \\S+ ",
            "^\\((?=-?\\d+,|'|NULL,)"));

    private RowDataFilter() {}

    static String apply(String line) {
        return VALUE_PATTERN
                .matcher(line)
                .results()
                .findFirst()
                .map(found -> line.substring(0, found.end()) + ProgramOutput.WITHHELD)
                .orElse(line);
    }
}
