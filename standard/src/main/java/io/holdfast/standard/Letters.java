package io.holdfast.standard;

import java.text.Normalizer;
import java.util.regex.Pattern;

/** Character handling for text from external sources. Pure. */
public final class Letters {
    /** Matches more combining marks than any language uses (UAX #15). U+FF9E and U+FF9F decompose to marks. */
    private static final Pattern EXCESS_COMBINING_MARKS = Pattern.compile("[\\p{M}\\x{ff9e}\\x{ff9f}]{31}");

    private static final Pattern ACCENTS = Pattern.compile("\\p{InCombiningDiacriticalMarks}");

    private Letters() {}

    /** Normalizes the text, unless a letter has over 30 combining marks, which the JDK sorts in quadratic time. */
    public static String normal(String text, Normalizer.Form form) {
        return EXCESS_COMBINING_MARKS.matcher(text).find() ? text : Normalizer.normalize(text, form);
    }

    /**
     * Lower-cases each code point on its own. Avoids {@link String#toLowerCase}, whose handling of capital sigma takes
     * quadratic time: seconds for 8 kB.
     */
    public static String lower(String text) {
        int[] codePoints = text.codePoints().map(Character::toLowerCase).toArray();
        return new String(codePoints, 0, codePoints.length);
    }

    /** The form in which searches compare text: lower case, and without the accents of Latin, Greek and Cyrillic letters. */
    public static String searchable(String text) {
        String plain = ACCENTS.matcher(normal(text, Normalizer.Form.NFD)).replaceAll("");
        // Greek sigma has a separate word-final form, but a search may end mid-word.
        return lower(normal(plain, Normalizer.Form.NFC)).replace('ς', 'σ');
    }
}
