package io.holdfast.node.api;

import java.util.Locale;

/** Formats counts for people. */
public final class Counts {
    private Counts() {}

    /** Formats a count with its noun, as in {@code 1 client} or {@code 5,000 clients}. */
    public static String of(long number, String noun) {
        return of(number, noun, noun + "s");
    }

    /** Formats a count with an irregular plural, or with its verb: {@code 1 entry}, {@code 2 backups are}. */
    public static String of(long number, String singular, String plural) {
        return String.format(Locale.ROOT, "%,d %s", number, number == 1 ? singular : plural);
    }
}
