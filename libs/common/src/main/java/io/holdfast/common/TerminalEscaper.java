package io.holdfast.common;

import java.util.Locale;
import java.util.regex.Pattern;

/** Escapes text for terminals and shells. */
public final class TerminalEscaper {
    private static final Pattern SHELL_SAFE_PATTERN = Pattern.compile("[\\w@%+=:,./-]+");

    private TerminalEscaper() {}

    /** Escapes the control and bidirectional characters in untrusted text, as in {@code \\x1b}. Line feeds are kept. */
    public static String escape(String text) {
        if (isPrintableAscii(text)) {
            return text;
        }
        StringBuilder safe = new StringBuilder(text.length());
        text.codePoints().forEach(c -> {
            if (c != '\n' && Character.isISOControl(c)) {
                safe.append(String.format(Locale.ROOT, "\\x%02x", c));
            } else if (LogSanitizer.isLayoutControl(c)) {
                safe.append(String.format(Locale.ROOT, "\\u%04x", c));
            } else {
                safe.appendCodePoint(c);
            }
        });
        return safe.toString();
    }

    /** The fast path for nearly all text; a table of clients can have 100,000 cells. */
    private static boolean isPrintableAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c > '~' || c < ' ' && c != '\n') {
                return false;
            }
        }
        return true;
    }

    /** Quotes a word for a POSIX shell, if necessary. */
    public static String shellQuote(String word) {
        return SHELL_SAFE_PATTERN.matcher(word).matches()
                ? word
                : "'" + escape(word).replace("'", "'\\''") + "'";
    }
}
