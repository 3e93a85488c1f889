package io.holdfast.agent.orders;

import com.google.common.base.Ascii;
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Letters;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;

/**
 * A file name search pattern. Plain text matches any name that contains it. With {@code *} (any characters) or {@code ?} (one) the
 * whole name must match; with a slash, the path is matched instead. Case and Unicode normalization are ignored. Names are matched
 * in their {@link PathEscaper} form.
 *
 * <p>Uses no regular expressions, so matching takes O(pattern length * name length). Immutable.
 */
public final class FileNameSearchPattern {
    /** The maximum number of paths in a search result. */
    public static final int MAX_PATHS = 500;

    /** The maximum number of versions per path in a search result. */
    public static final int MAX_VERSIONS = 50;

    /** The maximum length of a pattern. */
    public static final int MAX_CHARS = 300;

    private final String text;
    private final boolean hasWildcards;
    private final boolean matchesFullPath;

    /** @throws FormatException if the pattern is empty or too long */
    public FileNameSearchPattern(String pattern) {
        if (pattern.isEmpty() || pattern.length() > MAX_CHARS) {
            throw new FormatException("pattern", pattern.length() + " characters", "1 to " + MAX_CHARS);
        }
        this.hasWildcards = pattern.contains("*") || pattern.contains("?");
        this.matchesFullPath = pattern.contains("/");
        this.text =
                (hasWildcards && matchesFullPath && !pattern.startsWith("/") ? "*" : "") + Letters.searchable(pattern);
    }

    /** How well a path matches, best first. */
    public enum Fit {
        /** The name equals the pattern. */
        EXACTLY,
        /** The name contains the text or matches the wildcards. */
        LOOSELY,
        /** No match. */
        NOT
    }

    /** Matches an absolute path against this pattern. */
    public Fit match(byte[] path) {
        int length = path.length;
        int from = length;
        boolean plain = true;
        while (from > 0 && (matchesFullPath || path[from - 1] != '/')) {
            byte b = path[--from];
            plain &= b >= ' ' && b != '\\' && b != 0x7f;
        }
        String name = plain
                ? Ascii.toLowerCase(new String(path, from, length - from, StandardCharsets.ISO_8859_1))
                : Letters.searchable(PathEscaper.of(Arrays.copyOfRange(path, from, length)));
        if (name.equals(text)) {
            return Fit.EXACTLY;
        }
        return (hasWildcards ? matchesWildcards(name) : name.contains(text)) ? Fit.LOOSELY : Fit.NOT;
    }

    /** Backtracks only to the last {@code *}, which can absorb anything that an earlier one could. */
    private boolean matchesWildcards(String name) {
        int next = 0;
        int afterStar = -1;
        int starEnd = 0;
        for (int at = 0; at < name.length(); ) {
            int wanted = next < text.length() ? text.charAt(next) : -1;
            if (wanted == '*') {
                afterStar = ++next;
                starEnd = at;
            } else if (wanted == '?' || wanted == name.charAt(at)) {
                at += wanted == '?' ? Character.charCount(name.codePointAt(at)) : 1;
                next++;
            } else if (afterStar >= 0) {
                next = afterStar;
                at = ++starEnd;
            } else {
                return false;
            }
        }
        while (next < text.length() && text.charAt(next) == '*') {
            next++;
        }
        return next == text.length();
    }

    /**
     * Returns a matcher for absolute paths, in which the root is the empty path.
     *
     * @param exact whether the text is one literal path in {@link PathEscaper} form, rather than a pattern
     */
    public static Function<byte[], Fit> matcher(String text, boolean exact) {
        if (!exact) {
            return new FileNameSearchPattern(text)::match;
        }
        byte[] expected = PathEscaper.readings(text.equals("/") ? "" : text).getFirst();
        return path -> Arrays.equals(expected, path) ? Fit.EXACTLY : Fit.NOT;
    }
}
