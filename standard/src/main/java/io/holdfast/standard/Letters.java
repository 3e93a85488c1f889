package io.holdfast.standard;

import java.text.Normalizer;
import java.util.regex.Pattern;

/** Character handling for text from external sources. Pure. */
public final class Letters {
    /** Matches more combining marks than any language uses (UAX #15). U+FF9E and U+FF9F decompose to marks. */
    private static final Pattern HEAP_OF_MARKS = Pattern.compile("[\\p{M}\\x{ff9e}\\x{ff9f}]{31}");

    private Letters() {}

    /** Normalizes the text, unless a letter has over 30 combining marks, which the JDK sorts in quadratic time. */
    public static String normal(String text, Normalizer.Form form) {
        return HEAP_OF_MARKS.matcher(text).find() ? text : Normalizer.normalize(text, form);
    }

    /**
     * Lower-cases each code point on its own. Avoids {@link String#toLowerCase}, whose handling of capital sigma takes
     * quadratic time: seconds for 8 kB.
     */
    public static String lower(String text) {
        int[] signs = text.codePoints().map(Character::toLowerCase).toArray();
        return new String(signs, 0, signs.length);
    }
}
