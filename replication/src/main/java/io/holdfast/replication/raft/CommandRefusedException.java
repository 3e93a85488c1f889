package io.holdfast.replication.raft;

import io.holdfast.replication.state.CommandReply;

/** The state machine rejected a command, which had no effect. */
public final class CommandRefusedException extends Exception {

    public CommandRefusedException(CommandReply.Refused refusal) {
        super(refusal.message() + " " + refusal.next());
    }
}
