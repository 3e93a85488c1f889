package io.holdfast.common;

import java.util.Locale;
import java.util.regex.Pattern;

/** Escapes text for terminals and shells. */
public final class TerminalEscaper {
    private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");

    private TerminalEscaper() {}

    /**
     * Text that only shows itself. File names and what agents say may hold signs that a terminal obeys, or that
     * turn the reading direction: those are shown as {@code \\x1b} or {@code \\u202e}. Line feeds stay.
     */
    public static String harmless(String text) {
        if (isPlain(text)) {
            return text;
        }
        StringBuilder safe = new StringBuilder(text.length());
        text.codePoints()
                .forEach(c -> {
                    if (c != '\n' && Character.isISOControl(c)) {
                        safe.append(String.format(Locale.ROOT, "\\x%02x", c));
                    } else if (LogSanitizer.turns(c)) {
                        safe.append(String.format(Locale.ROOT, "\\u%04x", c));
                    } else {
                        safe.appendCodePoint(c);
                    }
                });
        return safe.toString();
    }

    /** As nearly all text is; a list of clients has a hundred thousand cells. */
    private static boolean isPlain(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c > '~' || c < ' ' && c != '\n') {
                return false;
            }
        }
        return true;
    }

    /** One word of a POSIX shell. */
    public static String quoted(String word) {
        return PLAIN.matcher(word).matches()
                ? word
                : "'" + harmless(word).replace("'", "'\\''") + "'";
    }
}
