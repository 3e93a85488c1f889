package io.holdfast.standard;

/** Letters of texts that come from outside. Pure. */
public final class Letters {
    private Letters() {}

    /**
     * In lower case, each sign by itself. {@link String#toLowerCase} looks for the end of the word around a capital sigma, in a time
     * that grows with the square of its length: seconds for 8 kB.
     */
    public static String lower(String text) {
        int[] signs = text.codePoints().map(Character::toLowerCase).toArray();
        return new String(signs, 0, signs.length);
    }
}
