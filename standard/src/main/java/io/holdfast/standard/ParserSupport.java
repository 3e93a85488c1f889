package io.holdfast.standard;

import java.util.regex.Pattern;

/** Shared code of the parsers for typed values: spaces and decimal numbers. */
public final class ParserSupport {
    /**
     * A regular expression for a decimal number. It does not match {@code 1.000}, which means one in some countries and a
     * thousand in others.
     */
    static final String NUMBER = "(?![1-9][0-9]{0,2}\\.[0-9]{3}(?![0-9]))[0-9]{1,16}(?:\\.[0-9]{1,9})?";

    private static final Pattern SPACES = Pattern.compile("[\\s\\p{Z}]+");

    private ParserSupport() {}

    /** The text without surrounding spaces, and with one ASCII space for each run of spaces of any kind. */
    public static String trim(String text) {
        return SPACES.matcher(text).replaceAll(" ").strip();
    }
}
