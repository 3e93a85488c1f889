package io.holdfast.replication.raft;

import io.holdfast.replication.state.CommandReply;

/**
 * A command that Raft has committed and the state machine has answered. Whether it is PROTECTED is
 * another matter: see {@code SiteAckTracker}.
 *
 * @param lineage where
 * @param index of the entry that was first answered so; with a repeated operation, the first one
 * @param term of the entry that brought this answer
 * @param reply done, or refused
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
