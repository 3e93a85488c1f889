package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.standard.Epoch;
import java.util.UUID;

/**
 * One entry of the Raft log.
 *
 * @param operation the idempotency key: a repeated operation gets its first reply
 * @param epoch the proposer's epoch, which must equal the state's; for an {@link StateCommand.EpochChange} or a seed, it may be
 *     higher
 * @param timeMicros the leader's time when it appended the entry, epoch microseconds; 0 in a proposal
 */
public record CommandEntry(UUID operation, Epoch epoch, long timeMicros, StateCommand command) {
    /** The version of entries that this program writes, and the only one it reads. */
    public static final int VERSION = 1;

    /** The bytes, as in {@code cluster.proto}. */
    public ByteString toBytes() {
        return CommandEntryCodec.toProto(this).toByteString();
    }

    /**
     * Reads {@link #toBytes()}.
     *
     * @throws UnknownVersionException when a newer program wrote it
     * @throws io.holdfast.standard.FormatException when it is damaged
     */
    public static CommandEntry parse(ByteString bytes) {
        return CommandEntryCodec.parse(bytes);
    }

    /** Returns a copy stamped with the leader's time. */
    public CommandEntry withTime(long micros) {
        return new CommandEntry(operation, epoch, micros, command);
    }
}
