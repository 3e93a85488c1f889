package io.holdfast.standard;

import java.util.Locale;

/**
 * An audit event: who did what to which thing, and with what result. Each text is cut to one short line, so untrusted input may be
 * passed as is. Never pass a secret.
 *
 * @param who the name that a certificate or a log-in has proved; of a refused log-in, the account that was tried
 * @param action a few fixed words in small letters: {@code log in}, {@code change client}
 * @param subject the thing's name; empty when there is none
 * @param result the outcome
 * @param detail what else an auditor wants to know, such as why it was refused; may be empty
 */
public record Deed(String who, String action, String subject, Result result, String detail) {
    /** About so many characters of a detail are kept. */
    public static final int MOST_DETAIL = 1_500;

    /** Cuts the texts. */
    public Deed {
        who = cut(who, 100);
        action = cut(action, 60);
        subject = cut(subject, 200);
        detail = cut(detail, MOST_DETAIL);
        java.util.Objects.requireNonNull(result, "result");
    }

    /** The outcome of an audited action. */
    public enum Result {
        /** It was done; of a job: it was started. */
        DONE,
        /** It waits for a second person. */
        WAITS,
        /** Certainly not done. */
        REFUSED,
        /** Tried, and it went wrong. */
        FAILED,
        /** It may have been done. */
        UNKNOWN;

        /** In small letters. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Reads {@link #word}. @throws FormatException when it is none */
        public static Result ofWord(String word) {
            for (Result result : values()) {
                if (result.word().equals(word)) {
                    return result;
                }
            }
            throw new FormatException("result", word, 0, "done, waits, refused, failed or unknown");
        }
    }

    /** The same with another result, and these words before its detail. */
    public Deed ended(Result how, String words) {
        return new Deed(
                who,
                action,
                subject,
                how,
                words.isEmpty() || detail.isEmpty() ? words + detail : words + "; " + detail);
    }

    /** One line of at most so many characters, none of which steers a terminal. Cutting it again changes nothing. */
    static String cut(String text, int most) {
        StringBuilder line = new StringBuilder();
        (text.length() > most ? text.substring(0, most - 3) + "..." : text)
                .codePoints()
                .forEach(c ->
                        line.appendCodePoint(
                                switch (Character.getType(c)) {
                                    case Character.CONTROL,
                                            Character.LINE_SEPARATOR,
                                            Character.PARAGRAPH_SEPARATOR ->
                                            ' ';
                                    case Character.SURROGATE -> '?';
                                    // By number: what is hashed must not change with the JDK's
                                    // version of Unicode.
                                    default ->
                                            (c >= 0x202a && c <= 0x202e)
                                                            || (c >= 0x2066 && c <= 0x2069)
                                                    ? '?'
                                                    : c;
                                }));
        return line.toString();
    }
}
