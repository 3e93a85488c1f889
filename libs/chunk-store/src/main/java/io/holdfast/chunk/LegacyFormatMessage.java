package io.holdfast.chunk;

/** The error text for format 1, in which backups were stored before release 0.1. */
public final class LegacyFormatMessage {
    public static final String MIGRATION_ADVICE =
            "Keep that cluster's files, make a new cluster in another folder, and bring them over: holdfast import holdfast-1 --help";

    private LegacyFormatMessage() {}

    /** Returns the error message for a file or folder in format 1. {@code subject} starts the sentence. */
    public static String refusal(String subject) {
        return "%s is of format 1, which this version of Holdfast can only import. Nothing was changed. %s"
                .formatted(subject, MIGRATION_ADVICE);
    }
}
