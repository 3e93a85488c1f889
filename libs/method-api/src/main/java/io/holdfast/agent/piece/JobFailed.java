package io.holdfast.agent.piece;

import java.io.IOException;

/** A job cannot be done. The message says what happened, to which thing, and what to do next. */
public final class JobFailed extends IOException {
    private static final long serialVersionUID = 1;

    /** A failure whose message is shown to the operator. */
    public JobFailed(String message) {
        super(message);
    }
}
