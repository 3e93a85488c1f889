package io.holdfast.agent.piece;

import io.holdfast.standard.EndReason;
import java.io.IOException;

/** A job cannot be done. The message says what happened, to which thing, and what to do next. */
public class JobFailed extends IOException {
    private static final long serialVersionUID = 1;

    private final EndReason reason;

    /** A failure whose message is shown to the operator. */
    public JobFailed(String message) {
        this(EndReason.OTHER, message);
    }

    /** A failure with a reason that nodes act on. */
    public JobFailed(EndReason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** A refusal of the request or its target, which does not count as a failed restore. */
    public static JobFailed refusal(String message) {
        return new JobFailed(EndReason.REFUSED, message);
    }

    public EndReason reason() {
        return reason;
    }
}
