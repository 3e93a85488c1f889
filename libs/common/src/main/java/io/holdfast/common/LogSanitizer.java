package io.holdfast.common;

import java.util.regex.Pattern;

/**
 * Sanitizes outside text for one line of a log or report: no line breaks, cursor movement or change of reading direction.
 */
public final class LogSanitizer {
    private static final Pattern INVISIBLE_CHARS = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private LogSanitizer() {}

    /** Replaces control and invisible characters, and unpaired surrogates left by truncation, with spaces. */
    public static String of(String text) {
        return INVISIBLE_CHARS.matcher(text).replaceAll(" ");
    }

    /** Sanitizes text, and truncates it to {@code maxChars} plus an ellipsis. */
    public static String of(String text, int maxChars) {
        return of(text.length() <= maxChars ? text : text.substring(0, maxChars) + "...");
    }

    /** Whether the code point is a Unicode line or paragraph separator, or a bidirectional control. */
    public static boolean isLayoutControl(int c) {
        return c >= 0x2028 && c <= 0x202e || c >= 0x2066 && c <= 0x2069;
    }
}
