package io.holdfast.node.api;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What is known of a backup's files. A mark also applies to the client's later backups, up to the next mark. */
public enum BackupMark {
    /** The files may be encrypted by ransomware, and no operator has reviewed them yet. */
    SUSPECT,
    /** An operator has confirmed that the files are damaged. */
    BAD,
    /** An operator has confirmed that the files are intact. */
    GOOD;

    /** The key of {@link PieceView#optional} that has the {@link #word}. */
    public static final String FIELD = "mark";

    /** The name in lower case. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The mark with this {@link #word}. */
    public static Optional<BackupMark> ofWord(String word) {
        return Arrays.stream(values()).filter(mark -> mark.word().equals(word)).findFirst();
    }

    /** The mark of a backup, where that is suspect or bad. */
    public static Optional<BackupMark> warningOf(PieceView backup) {
        return ofWord(backup.optional().getOrDefault(FIELD, "")).filter(mark -> mark != GOOD);
    }
}
