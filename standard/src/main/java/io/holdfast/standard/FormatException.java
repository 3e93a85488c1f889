package io.holdfast.standard;

/**
 * A text is malformed and was rejected. The message names the subject, the text, the position (0-based, in characters) and the
 * expected form.
 */
public final class FormatException extends IllegalArgumentException {
    private final String text;
    private final int position;
    private final String expected;

    public FormatException(String subject, String text, int position, String expected) {
        super("Not a valid %s: '%s' at position %s; expected %s"
                .formatted(subject, abbreviate(text), position, expected));
        this.text = text;
        this.position = position;
        this.expected = expected;
    }

    /** Combines several problems in one text. The position and expected form come from the first. */
    FormatException(String subject, String text, java.util.List<FormatException> problems) {
        super("Not a valid %s, %s problems:\n  - %s"
                .formatted(
                        subject,
                        problems.size(),
                        problems.stream()
                                .map(FormatException::getMessage)
                                .collect(java.util.stream.Collectors.joining("\n  - "))));
        this.text = text;
        this.position = problems.getFirst().position();
        this.expected = problems.getFirst().expected();
    }

    /** Reports a value that must be absent, without quoting it, since it may be a secret. */
    FormatException(String message, String expected) {
        super(message);
        this.text = "";
        this.position = 0;
        this.expected = expected;
    }

    private static String abbreviate(String text) {
        return text.length() <= 200 ? text : text.substring(0, 200) + "…";
    }

    /** For a text that is wrong as a whole. */
    public FormatException(String subject, String text, String expected) {
        this(subject, text, 0, expected);
    }

    /** The whole text that was refused. */
    public String text() {
        return text;
    }

    /** Returns the zero-based character offset of the error. */
    public int position() {
        return position;
    }

    /** Describes what was expected at {@link #position}. */
    public String expected() {
        return expected;
    }
}
