package io.holdfast.replication.raft;

import io.holdfast.replication.state.CommandReply;

/**
 * A command that Raft has committed and the state machine has answered. {@code SiteAckTracker} decides whether it is PROTECTED.
 *
 * @param index the index of the command's entry; for a repeated operation, of its first entry
 * @param term the term of the entry that produced this reply
 */
public record CommittedWrite(java.util.UUID lineage, long index, long term, CommandReply reply) {
    /**
     * The version of a {@link CommandReply.Done}.
     *
     * @throws CommandRefusedException when the state machine refused
     */
    public long requireDone() throws CommandRefusedException {
        return switch (reply) {
            case CommandReply.Done done -> done.version();
            case CommandReply.Refused refused -> throw new CommandRefusedException(refused);
        };
    }
}
