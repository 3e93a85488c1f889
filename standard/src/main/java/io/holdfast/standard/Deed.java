package io.holdfast.standard;

import java.util.Locale;

/**
 * An audit event: who did what to which thing, and with what result. Each text is cut to one short line, so untrusted input may be
 * passed as is. Never pass a secret.
 *
 * @param who the authenticated name; for a refused login, the account that was tried
 * @param action a fixed lower-case phrase: {@code log in}, {@code change client}
 * @param subject the thing's name; empty when there is none
 * @param result the outcome
 * @param detail what else an auditor wants to know, such as why it was refused; may be empty
 */
public record Deed(String who, String action, String subject, Result result, String detail) {
    /** The maximum length of {@code detail} in characters; longer text is truncated. */
    public static final int MOST_DETAIL = 1_500;

    public Deed {
        who = sanitize(who, 100);
        action = sanitize(action, 60);
        subject = sanitize(subject, 200);
        detail = sanitize(detail, MOST_DETAIL);
        java.util.Objects.requireNonNull(result, "result");
    }

    /** The outcome of an audited action. */
    public enum Result {
        /** The action completed, or its job was started. */
        DONE,
        /** The action awaits a second person's approval. */
        WAITS,
        /** The action was rejected and had no effect. */
        REFUSED,
        /** The action was attempted and failed. */
        FAILED,
        /** The action may or may not have taken effect. */
        UNKNOWN;

        /** Returns the lower-case name. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        /**
         * Parses the output of {@link #word}.
         *
         * @throws FormatException if the name is unknown
         */
        public static Result ofWord(String word) {
            for (Result result : values()) {
                if (result.word().equals(word)) {
                    return result;
                }
            }
            throw new FormatException("result", word, "done, waits, refused, failed or unknown");
        }
    }

    /** Returns a copy with the given result and with a message prepended to the detail. */
    public Deed ended(Result outcome, String message) {
        return new Deed(
                who,
                action,
                subject,
                outcome,
                message.isEmpty() || detail.isEmpty() ? message + detail : message + "; " + detail);
    }

    /** Truncates the text to one line of at most {@code maxChars} and replaces control characters. Idempotent. */
    static String sanitize(String text, int maxChars) {
        StringBuilder line = new StringBuilder();
        (text.length() > maxChars ? text.substring(0, maxChars - 3) + "..." : text)
                .codePoints()
                .forEach(c -> line.appendCodePoint(
                        switch (Character.getType(c)) {
                            case Character.CONTROL, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> ' ';
                            case Character.SURROGATE -> '?';
                            // Bidi controls are listed by code point: hashed text must not
                            // depend on the JDK's Unicode version.
                            default -> (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069) ? '?' : c;
                        }));
        return line.toString();
    }
}
