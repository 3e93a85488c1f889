package io.holdfast.node.api;

import java.util.Locale;

/** Formats counts for people. */
public final class Counts {
    private Counts() {}

    /** Formats a count with its noun, as in {@code 1 client} or {@code 5,000 clients}. */
    public static String of(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }
}
