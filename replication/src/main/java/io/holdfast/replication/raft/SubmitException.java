package io.holdfast.replication.raft;

import java.io.IOException;

/** A command or read received no reply from the state machine. */
public abstract sealed class SubmitException extends IOException {
    private SubmitException(String message, @org.jspecify.annotations.Nullable Throwable cause) {
        super(message, cause);
    }

    /** The command had no effect: the lineage is not open here, or has no leader. Retry later. */
    public static final class Unavailable extends SubmitException {
        public Unavailable(String message, @org.jspecify.annotations.Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** The command may have been applied, or may still be. Retry with the same operation id, or read the state; never undo. */
    public static final class OutcomeUnknown extends SubmitException {
        public OutcomeUnknown(String message, @org.jspecify.annotations.Nullable Throwable cause) {
            super(message, cause);
        }
    }
}
