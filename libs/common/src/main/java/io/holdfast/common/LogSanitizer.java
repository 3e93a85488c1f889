package io.holdfast.common;

import java.util.regex.Pattern;

/**
 * Sanitizes outside text for one line of a log or report: no line breaks, cursor movement or change of reading direction.
 */
public final class LogSanitizer {
    private static final Pattern UNSEEN = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private LogSanitizer() {}

    /** Replaces control and invisible characters, and unpaired surrogates left by truncation, with spaces. */
    public static String of(String text) {
        return UNSEEN.matcher(text).replaceAll(" ");
    }

    /** Sanitizes text, and truncates it to {@code maxChars} plus an ellipsis. */
    public static String of(String text, int most) {
        return of(text.length() <= most ? text : text.substring(0, most) + "...");
    }

    /** Whether the code point is a Unicode line or paragraph separator, or a bidirectional control. */
    public static boolean turns(int c) {
        return c >= 0x2028 && c <= 0x202e || c >= 0x2066 && c <= 0x2069;
    }
}
