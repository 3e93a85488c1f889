package io.holdfast.replication.state;

import io.holdfast.standard.Epoch;

/** The state machine's reply to a command. Success and refusal are both normal, and identical on every node. */
public sealed interface CommandReply {
    /**
     * The command succeeded.
     *
     * @param version the version of the written resource; a count or 0 for other commands
     */
    record Done(long version) implements CommandReply {}

    /**
     * The command was rejected and had no effect. Replies are cached in the cluster state, so all releases must word a refusal
     * identically to reach equal bytes.
     *
     * @param message what happened, and to which object
     * @param next advice on what to do next
     * @param epoch the epoch of the refusing state
     */
    record Refused(Code code, String message, String next, Epoch epoch) implements CommandReply {}

    /** Why a command is refused. */
    enum Code {
        /** The proposer's epoch is lower than the state's. */
        STALE_EPOCH,
        /** The proposer's epoch is higher than the state's: it has reached a superseded lineage. */
        FUTURE_EPOCH,
        /** The lineage holds no state yet: it waits for its seed. */
        NOT_SEEDED,
        /** The resource was changed meanwhile. */
        VERSION_MISMATCH,
        /** Another resource of this type has the name. */
        NAME_TAKEN,
        /** The command's target does not exist. */
        NOT_FOUND,
        /** The state of the command's target does not allow it. */
        CONFLICT,
        /** A planned switchover is in progress. */
        DRAINING,
        /** The bytes of a seed or report do not match the announced size, order or hash. */
        CORRUPT
    }
}
