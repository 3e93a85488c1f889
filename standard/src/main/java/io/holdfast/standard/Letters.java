package io.holdfast.standard;

import java.text.Normalizer;
import java.util.regex.Pattern;

/** Character handling for text from external sources. Pure. */
public final class Letters {
    /** More than any language puts on one letter (UAX #15, stream-safe text). Two modifier letters decompose to marks. */
    private static final Pattern HEAP_OF_MARKS = Pattern.compile("[\\p{M}\\x{ff9e}\\x{ff9f}]{31}");

    private Letters() {}

    /** In a normal form; as it is where one letter has over 30 marks, which the JDK sorts in a time that grows with their square. */
    public static String normal(String text, Normalizer.Form form) {
        return HEAP_OF_MARKS.matcher(text).find() ? text : Normalizer.normalize(text, form);
    }

    /**
     * In lower case, each sign by itself. {@link String#toLowerCase} looks for the end of the word around a capital sigma, in a time
     * that grows with the square of its length: seconds for 8 kB.
     */
    public static String lower(String text) {
        int[] signs = text.codePoints().map(Character::toLowerCase).toArray();
        return new String(signs, 0, signs.length);
    }
}
