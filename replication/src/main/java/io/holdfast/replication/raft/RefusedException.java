package io.holdfast.replication.raft;

import io.holdfast.replication.state.CommandReply;

/** The state machine refused a command: certainly not done. */
public final class RefusedException extends Exception {

    /** Carries the refusal. */
    public RefusedException(CommandReply.Refused refusal) {
        super(refusal.message() + " " + refusal.next());
    }
}
