package io.holdfast.replication.state;

import io.holdfast.standard.EndReason;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The stored form of a job's message and {@link EndReason}: {@code TEXT [reason: WORD]}. They share one field, because an older node would
 * drop a new one, and equal states must have equal bytes.
 */
public final class EndMessage {
    private static final Pattern REASON_SUFFIX = Pattern.compile(" \\[reason: ([a-z-]+)]\\z");

    private EndMessage() {}

    /** Joins a message and its reason. */
    public static String encode(String text, EndReason reason) {
        return text + " [reason: " + reason.word() + "]";
    }

    static String textOf(String stored) {
        return stored.endsWith("]") ? REASON_SUFFIX.matcher(stored).replaceFirst("") : stored;
    }

    static EndReason reasonOf(String stored) {
        Matcher suffix = REASON_SUFFIX.matcher(stored);
        return suffix.find() ? EndReason.ofWord(suffix.group(1)) : LegacyReasons.of(stored);
    }
}
