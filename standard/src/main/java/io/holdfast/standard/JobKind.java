package io.holdfast.standard;

import org.jspecify.annotations.Nullable;

/** What a job does. Derived from its stored kind and level. */
public enum JobKind {
    /** Backs up a client's current data. */
    BACKUP,
    /** Follows one source for up to an hour; see {@link Continuous}. */
    CONTINUOUS,
    /** Imports another program's backup, which says nothing about the client's present data. */
    IMPORT,
    /** Saves what a restore is about to replace; see {@link UndoCopy}. */
    UNDO_COPY,

    RESTORE,

    /** A kind that this release does not know. */
    UNKNOWN;

    /** The stored level of an {@link #IMPORT}. */
    public static final String IMPORT_LEVEL = "import";

    /** Derives the kind from a job's stored fields. A backup job without a level is a {@link #BACKUP}. */
    public static JobKind of(String kind, @Nullable String level) {
        return switch (kind) {
            case "backup" ->
                Continuous.LEVEL.equals(level)
                        ? CONTINUOUS
                        : IMPORT_LEVEL.equals(level) ? IMPORT : UndoCopy.LEVEL.equals(level) ? UNDO_COPY : BACKUP;
            case "restore" -> RESTORE;
            default -> UNKNOWN;
        };
    }

    /** Whether the job adds a backup to a store. */
    public boolean writesBackup() {
        return this == BACKUP || this == CONTINUOUS || this == IMPORT || this == UNDO_COPY;
    }

    /** Whether the client's programs run before and after the job. */
    public boolean runsHooks() {
        return this == BACKUP;
    }

    /** Whether its backups get the policy's retention lock. */
    public boolean isLockable() {
        return this == BACKUP || this == CONTINUOUS || this == IMPORT;
    }

    /** Whether the job counts towards its client's limit of concurrent jobs. */
    public boolean takesClientSlot() {
        return this != CONTINUOUS && this != UNDO_COPY;
    }
}
