package io.holdfast.agent.files;

import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * A path pattern in gitignore syntax: {@code *} and {@code ?} stay within a name, {@code **}{@code /} stands for any number of
 * folders, {@code /**} for all that is in one, {@code [a-z]} for one of a set of characters, and a backslash escapes the next
 * character. Pure.
 *
 * @see <a href="https://git-scm.com/docs/gitignore">gitignore</a>
 */
final class Glob {
    private static final Map<String, String> CLASSES =
            Map.ofEntries(
                    Map.entry("alnum", "\\p{Alnum}"),
                    Map.entry("alpha", "\\p{Alpha}"),
                    Map.entry("blank", "\\p{Blank}"),
                    Map.entry("cntrl", "\\p{Cntrl}"),
                    Map.entry("digit", "\\p{Digit}"),
                    Map.entry("graph", "\\p{Graph}"),
                    Map.entry("lower", "\\p{Lower}"),
                    Map.entry("print", "\\p{Print}"),
                    Map.entry("punct", "\\p{Punct}"),
                    Map.entry("space", "\\s"),
                    Map.entry("upper", "\\p{Upper}"),
                    Map.entry("xdigit", "\\p{XDigit}"));

    private final String glob;
    private final StringBuilder regex = new StringBuilder();
    private int at;

    private Glob(String glob) {
        this.glob = glob;
    }

    /**
     * Compiles a glob into a pattern that matches whole paths.
     *
     * @throws PatternSyntaxException if the glob is invalid
     */
    static Pattern compile(String glob) {
        Glob reader = new Glob(glob);
        while (reader.at < glob.length()) {
            reader.next();
        }
        return Pattern.compile(reader.regex.toString(), Pattern.DOTALL);
    }

    private void next() {
        boolean begins = at == 0 || glob.charAt(at - 1) == '/';
        if (begins && glob.startsWith("**/", at)) {
            regex.append("(?:.*/)?");
            at += 3;
        } else if (begins && at > 0 && glob.substring(at).equals("**")) {
            regex.append(".+");
            at += 2;
        } else {
            int sign = glob.codePointAt(at);
            at += Character.charCount(sign);
            switch (sign) {
                case '*' -> regex.append("[^/]*");
                case '?' -> regex.append("[^/]");
                case '[' -> oneOf();
                case '\\' -> literal(escaped());
                default -> literal(sign);
            }
        }
    }

    private void literal(int sign) {
        regex.append(Pattern.quote(Character.toString(sign)));
    }

    private int escaped() {
        return sign("nothing follows the backslash");
    }

    private int sign(String missing) {
        if (at >= glob.length()) {
            throw new PatternSyntaxException(missing, glob, glob.length());
        }
        int sign = glob.codePointAt(at);
        at += Character.charCount(sign);
        return sign;
    }

    private void oneOf() {
        boolean not = glob.startsWith("!", at) || glob.startsWith("^", at);
        if (not) {
            at++;
        }
        regex.append("(?!/)[").append(not ? "^" : "");
        for (boolean first = true; ; first = false) {
            int sign = sign("a '[' without its ']'");
            if (sign == ']' && !first) {
                regex.append(']');
                return;
            }
            if (sign == '[' && glob.startsWith(":", at)) {
                int end = glob.indexOf(":]", at);
                String known = end < 0 ? null : CLASSES.get(glob.substring(at + 1, end));
                if (known == null) {
                    throw new PatternSyntaxException(
                            "no such class; there are "
                                    + CLASSES.keySet().stream().sorted().toList(),
                            glob,
                            at);
                }
                regex.append(known);
                at = end + 2;
                continue;
            }
            among(sign == '\\' ? escaped() : sign);
            if (glob.startsWith("-", at) && !glob.startsWith("-]", at)) {
                at++;
                int end = sign("a '[' without its ']'");
                regex.append('-');
                among(end == '\\' ? escaped() : end);
            }
        }
    }

    private void among(int sign) {
        if (!Character.isLetterOrDigit(sign)) {
            regex.append('\\');
        }
        regex.appendCodePoint(sign);
    }
}
