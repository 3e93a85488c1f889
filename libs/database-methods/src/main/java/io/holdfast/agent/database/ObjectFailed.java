package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;

/** An object of a dump cannot be created. With {@link RestoreUndoLog#SKIP_FAILED}, the rest may load. */
final class ObjectFailed extends JobFailed {
    private static final long serialVersionUID = 1;

    ObjectFailed(String message) {
        super(message);
    }
}
