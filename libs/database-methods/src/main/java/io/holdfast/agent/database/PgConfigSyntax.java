package io.holdfast.agent.database;

import io.holdfast.standard.Letters;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads PostgreSQL's configuration files, whose text is {@linkplain LineFilterStream#toRaw raw}. Pure. */
final class PgConfigSyntax {
    private static final Pattern SETTING = Pattern.compile(
            "(?md)^[ \\t]*+([\\w.$]++)[ \\t]*+=?[ \\t]*+('(?:[^'\\\\\\n]++|\\\\.|'')*+'|[^\\s#']++)[ \\t\\r]*+(?:#.*)?$");
    private static final Pattern ESCAPE = Pattern.compile("(?d)''|\\\\([0-7]{1,3}|.)");

    /** In {@code pg_hba.conf} and {@code pg_ident.conf}: an include or a list of names. Comments and quotes match only to be skipped. */
    private static final Pattern ACCESS_REFERENCE = Pattern.compile(
            "(?md)(?:^[ \\t]*+(include\\w*+)[ \\t]++|(?<![^\\s,])@)(\"[^\"\\n]*+\"|[^\\s,#\"]++)|#.*|\"[^\"\\n]*+\"");

    private PgConfigSyntax() {}

    /** A setting or an include. The half-open range is that of its value, with any quotes; its line begins at {@code line}. */
    record Entry(String name, String value, int line, int start, int end) {
        boolean isInclude() {
            return isFolder() || name.equals("include") || name.equals("include_if_exists");
        }

        boolean isFolder() {
            return name.equals("include_dir");
        }
    }

    /** The entries of a file like {@code postgresql.conf}, in order. */
    static List<Entry> settings(String text) {
        return SETTING.matcher(text)
                .results()
                .map(line -> new Entry(
                        Letters.lower(line.group(1)), unquote(line.group(2)), line.start(), line.start(2), line.end(2)))
                .toList();
    }

    /** The references to other files in a file like {@code pg_hba.conf}, in order. */
    static List<Entry> accessIncludes(String text) {
        List<Entry> includes = new ArrayList<>();
        for (Matcher found = ACCESS_REFERENCE.matcher(text); found.find(); ) {
            if (found.group(2) != null) {
                includes.add(new Entry(
                        found.group(1) == null ? "include" : found.group(1),
                        found.group(2).replace("\"", ""),
                        found.start(),
                        found.start(2),
                        found.end(2)));
            }
        }
        return includes;
    }

    private static String unquote(String value) {
        if (!value.startsWith("'")) {
            return value;
        }
        return ESCAPE.matcher(value.substring(1, value.length() - 1)).replaceAll(escape -> {
            String what = escape.group(1) == null ? "'" : escape.group(1);
            return Matcher.quoteReplacement(what.matches("[bfnrt]|[0-7]+") ? ("\\" + what).translateEscapes() : what);
        });
    }

    /** Debian's tools read {@code \'} and not {@code ''}. */
    static String quote(String value) {
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'").replace("\n", "\\n") + "'";
    }

    /** The elements of a setting that is a list. */
    static List<String> elements(String value) {
        return Pattern.compile("\"([^\"]*)\"|[^,\\s](?:[^,]*[^,\\s])?")
                .matcher(value)
                .results()
                .map(element -> element.group(1) == null ? element.group() : element.group(1))
                .toList();
    }

    static boolean isOn(String value) {
        return Letters.lower(value).matches("on|always|1|t(r(ue?)?)?|y(es?)?");
    }
}
