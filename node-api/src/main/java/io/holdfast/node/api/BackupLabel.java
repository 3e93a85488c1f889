package io.holdfast.node.api;

/** How far a backup can be relied on, worst first. Every command and page shows the same words. */
public enum BackupLabel {
    /** An operator has found its files damaged. */
    BAD("bad", "its files may be encrypted"),
    /** Its changes look like ransomware. */
    SUSPECT("suspect", "its files may be encrypted"),
    /** The machine that made it was not in service. */
    UNCONFIRMED("unconfirmed", "the machine that made it was not in service, and may have had outdated data"),
    /** It has only what a restore has replaced or removed. */
    UNDO_COPY("undo copy", "it has only what a restore has replaced or removed"),
    /** The backup is missing sources or files. */
    INCOMPLETE("incomplete", "it does not have all of its client's data"),
    /** The backup is not known to have been compared with an earlier one for signs of ransomware. */
    NOT_CHECKED("not checked", "no comparison with an earlier backup shows that its files are not encrypted"),
    /** None of the others applies. */
    GOOD("good", "nothing is known against it");

    /** The key of {@link PieceView#optional} that has the {@link #word} of the worst label. */
    public static final String FIELD = "label";

    private final String word;
    private final String meaning;

    BackupLabel(String word, String meaning) {
        this.word = word;
        this.meaning = meaning;
    }

    /** The label as lists show it. */
    public String word() {
        return word;
    }

    /** Returns the label and its meaning, worded to follow "This backup is". */
    public String explained() {
        return word + ": " + meaning;
    }

    /** Whether the backup may have wrong data, and not merely too little. */
    public boolean isWarning() {
        return this == BAD || this == SUSPECT || this == UNCONFIRMED;
    }
}
