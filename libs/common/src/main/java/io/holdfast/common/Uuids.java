package io.holdfast.common;

import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/** Parses ids. {@link UUID#fromString} alone would read a truncated id as a different one. */
public final class Uuids {
    private static final Pattern FULL_FORM = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private Uuids() {}

    /** Returns empty unless the text is a whole UUID, in either case. */
    public static Optional<UUID> parse(String text) {
        return Optional.of(text).filter(FULL_FORM.asMatchPredicate()).map(UUID::fromString);
    }
}
