package io.holdfast.common;

import java.util.regex.Pattern;

/**
 * Sanitizes outside text for one line of a log or report: no line breaks, cursor movement or change of reading direction.
 */
public final class LogSanitizer {
    private static final Pattern UNSEEN = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private LogSanitizer() {}

    /** With a space in the place of each sign that does not show itself, and of half a sign, as a cut leaves. */
    public static String of(String text) {
        return UNSEEN.matcher(text).replaceAll(" ");
    }

    /** The same, of at most so many characters and three dots. */
    public static String of(String text, int most) {
        return of(text.length() <= most ? text : text.substring(0, most) + "...");
    }

    /** Whether a sign begins a line or turns the reading direction, without a picture of its own. */
    public static boolean turns(int c) {
        return c >= 0x2028 && c <= 0x202e || c >= 0x2066 && c <= 0x2069;
    }
}
