package io.holdfast.agent.database;

import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Points a view's definition, as the server prints it, at another database. */
final class MariaDbViewRewriter {
    /** A string literal, or a name of up to three parts with what precedes a table or follows a function. */
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)'(?:[^'\\\\]|\\\\.)*+'|(?<from>(?:from|join) \\(*+)?(?<first>NAME)(?:\\.(?<second>NAME)(?<more>\\.NAME|\\()?)?"
                    .replace("NAME", "`(?:[^`]|``)*+`"));

    private MariaDbViewRewriter() {}

    /**
     * @param create a {@linkplain LineFilterStream#toRaw raw} statement
     * @param tables the database's tables and views, needed to distinguish {@code from shop.t} from {@code extract(year from shop.day)}
     */
    static String renameDatabase(String create, String from, String to, Set<String> tables) {
        String old = LineFilterStream.toRaw(MariaDbClientRunner.quoteIdentifier(from));
        return TOKEN.matcher(create)
                .replaceAll(token -> Matcher.quoteReplacement(
                        old.equals(token.group("first")) && startsWithDatabase(token, tables)
                                ? create.substring(token.start(), token.start("first"))
                                        + LineFilterStream.toRaw(MariaDbClientRunner.quoteIdentifier(to))
                                        + create.substring(token.end("first"), token.end())
                                : token.group()));
    }

    private static boolean startsWithDatabase(MatchResult name, Set<String> tables) {
        String second = name.group("second");
        return name.group("more") != null
                || (name.group("from") != null
                        && second != null
                        && tables.contains(MariaDbClientRunner.unquoteIdentifier(LineFilterStream.fromRaw(second))));
    }
}
