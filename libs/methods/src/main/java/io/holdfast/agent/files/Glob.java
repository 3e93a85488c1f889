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
    private static final Map<String, String> POSIX_CLASSES = Map.ofEntries(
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
    private int position;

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
        while (reader.position < glob.length()) {
            reader.parseNext();
        }
        return Pattern.compile(reader.regex.toString(), Pattern.DOTALL);
    }

    private void parseNext() {
        boolean begins = position == 0 || glob.charAt(position - 1) == '/';
        if (begins && glob.startsWith("**/", position)) {
            regex.append("(?:.*/)?");
            position += 3;
        } else if (begins && position > 0 && glob.substring(position).equals("**")) {
            regex.append(".+");
            position += 2;
        } else {
            int codePoint = glob.codePointAt(position);
            position += Character.charCount(codePoint);
            switch (codePoint) {
                case '*' -> regex.append("[^/]*");
                case '?' -> regex.append("[^/]");
                case '[' -> parseCharacterClass();
                case '\\' -> appendLiteral(readEscaped());
                default -> appendLiteral(codePoint);
            }
        }
    }

    private void appendLiteral(int codePoint) {
        regex.append(Pattern.quote(Character.toString(codePoint)));
    }

    private int readEscaped() {
        return readCodePoint("nothing follows the backslash");
    }

    private int readCodePoint(String errorAtEnd) {
        if (position >= glob.length()) {
            throw new PatternSyntaxException(errorAtEnd, glob, glob.length());
        }
        int codePoint = glob.codePointAt(position);
        position += Character.charCount(codePoint);
        return codePoint;
    }

    private void parseCharacterClass() {
        boolean not = glob.startsWith("!", position) || glob.startsWith("^", position);
        if (not) {
            position++;
        }
        regex.append("(?!/)[").append(not ? "^" : "");
        for (boolean first = true; ; first = false) {
            int codePoint = readCodePoint("a '[' without its ']'");
            if (codePoint == ']' && !first) {
                regex.append(']');
                return;
            }
            if (codePoint == '[' && glob.startsWith(":", position)) {
                int end = glob.indexOf(":]", position);
                String known = end < 0 ? null : POSIX_CLASSES.get(glob.substring(position + 1, end));
                if (known == null) {
                    throw new PatternSyntaxException(
                            "no such class; there are "
                                    + POSIX_CLASSES.keySet().stream().sorted().toList(),
                            glob,
                            position);
                }
                regex.append(known);
                position = end + 2;
                continue;
            }
            appendClassMember(codePoint == '\\' ? readEscaped() : codePoint);
            if (glob.startsWith("-", position) && !glob.startsWith("-]", position)) {
                position++;
                int end = readCodePoint("a '[' without its ']'");
                regex.append('-');
                appendClassMember(end == '\\' ? readEscaped() : end);
            }
        }
    }

    private void appendClassMember(int codePoint) {
        if (!Character.isLetterOrDigit(codePoint)) {
            regex.append('\\');
        }
        regex.appendCodePoint(codePoint);
    }
}
