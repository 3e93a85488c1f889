package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.standard.Epoch;
import java.util.UUID;

/**
 * One entry of the Raft log: a command, its proposer, and the epoch.
 *
 * @param operation a repeated one returns the first reply
 * @param epoch of the proposer: refused unless it is the state's (for an {@link
 *     StateCommand.EpochChange} and seeding: unless it is not lower)
 * @param timeMicros leader's time when it appended the entry, epoch microseconds; 0 in a proposal
 * @param command what to do
 */
public record CommandEntry(UUID operation, Epoch epoch, long timeMicros, StateCommand command) {
    /** The version of entries that this program writes, and the only one it reads. */
    public static final int VERSION = 1;

    /** The bytes, as in {@code cluster.proto}. */
    public ByteString toBytes() {
        return CommandEntryCodec.entry(this).toByteString();
    }

    /**
     * Reads {@link #toBytes()}.
     *
     * @throws UnknownVersionException when a newer program wrote it
     * @throws io.holdfast.standard.FormatException when it is damaged
     */
    public static CommandEntry parse(ByteString bytes) {
        return CommandEntryCodec.entry(bytes);
    }

    /** The same entry with the leader's time. */
    public CommandEntry at(long micros) {
        return new CommandEntry(operation, epoch, micros, command);
    }
}
