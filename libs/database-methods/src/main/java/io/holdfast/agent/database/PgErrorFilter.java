package io.holdfast.agent.database;

import io.holdfast.agent.stream.ProgramOutput;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says what nodes may read of an error that PostgreSQL raises over rows. Its programs print no error codes, and a function can raise
 * any text. So only the known beginnings pass, which quote nothing but names.
 */
final class PgErrorFilter {
    private static final String NAME = "\"[^\"]{1,130}\"";

    private static final Pattern WITHOUT_DATA = Pattern.compile(
            ("(?:COPY failed for table NAME: |error returned by PQput\\w+: |could not execute query: )?(?:(?:ERROR|FATAL|PANIC):  )?(?:"
                            + String.join(
                                    "|",
                                    "could not create (?:unique index|exclusion constraint) NAME",
                                    "check constraint NAME(?: of relation NAME)? is violated by some row",
                                    "(?:new row for relation NAME|insert or update on table NAME|duplicate key value|value for domain \\S+) violates [a-z ]+ constraint NAME",
                                    "null value in column NAME(?: of relation NAME)? violates not-null constraint",
                                    "invalid input (?:syntax|value) for (?:type |enum )?[\\w. ]+",
                                    "(?:relation|role|schema|type|column|tablespace|publication) NAME does not exist",
                                    "function [\\w.]+\\([\\w., ]*\\) does not exist",
                                    "(?:permission denied (?:for|to)|must be (?:owner of|member of|superuser|able to)) [\\w .\"]+",
                                    "could not (?:extend|write to|open|read block \\d+ in|access) file NAME: [A-Z][a-z /]+",
                                    "could not set \"?default_tablespace\"? to \\S+",
                                    "could not read (?:from )?input file: [\\w /]+",
                                    "(?:terminating connection|canceling statement) due to [a-z -]+",
                                    "query would be affected by row-level security policy for table NAME",
                                    "invalid page in block \\d+ of relation \\S+",
                                    "missing chunk number \\d+ for toast value \\d+ in \\w+",
                                    "index row (?:size|requires) \\d+",
                                    "server closed the connection unexpectedly",
                                    "no connection to the server",
                                    "division by zero",
                                    "out of memory")
                            + ")|COPY failed for table NAME:")
                    .replace("NAME", NAME));

    /** A line of {@code pg_dump} that relays an error over a table's rows. The program itself always speaks English here. */
    private static final Pattern RELAYED_BY_DUMP = Pattern.compile("pg_dump: .*?Error message from server: ");

    private PgErrorFilter() {}

    static String apply(String error) {
        Matcher known = WITHOUT_DATA.matcher(error);
        if (!known.lookingAt()) {
            return ProgramOutput.WITHHELD;
        }
        return known.end() == error.length() ? error : known.group() + " " + ProgramOutput.WITHHELD;
    }

    /** Returns a filter for the messages of one {@code pg_dump}. */
    static UnaryOperator<String> forDump() {
        return new UnaryOperator<>() {
            private boolean isRelaying;

            @Override
            public String apply(String line) {
                Matcher relayed = RELAYED_BY_DUMP.matcher(line);
                if (relayed.lookingAt()) {
                    isRelaying = true;
                    return relayed.group() + PgErrorFilter.apply(line.substring(relayed.end()));
                }
                return isRelaying ? "" : line;
            }
        };
    }
}
