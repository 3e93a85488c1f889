package io.holdfast.standard;

import java.util.Optional;

/** Reads a boolean in any letter case. */
public final class BooleanParser {
    private BooleanParser() {}

    /** The value, or empty if the text is not a boolean. */
    public static Optional<Boolean> tryParse(String text) {
        return switch (Letters.lower(ParserSupport.trim(text))) {
            case "true", "yes", "on", "1", "x" -> Optional.of(true);
            case "false", "no", "off", "0" -> Optional.of(false);
            default -> Optional.empty();
        };
    }

    /** The value; throws a {@link FormatException} if the text is not a boolean. */
    public static boolean parse(String text) {
        return tryParse(text).orElseThrow(() -> new FormatException("truth value", text, "true or false"));
    }
}
