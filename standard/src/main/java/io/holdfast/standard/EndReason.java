package io.holdfast.standard;

import java.util.stream.Stream;

/** Why a job failed or was cancelled. Code branches on this value instead of the message, so messages can be reworded. */
public enum EndReason {
    /** The request was rejected, for example because the restore target exists. The backup itself is not at fault. */
    REFUSED,
    AGENT_UNREACHABLE,
    /** The agent was stopped or restarted during the job. */
    AGENT_STOPPED,
    /** The storage did not answer the agent. */
    STORAGE_UNREACHABLE,
    /** A site change or a roaming client going offline ended the job, which will be retried. */
    INTERRUPTED,
    /** A warm copy was not updated, because somebody else uses its target or has written to it. */
    TARGET_IN_USE,
    /** A restore has written nothing, because what it would replace has no undo copy yet. */
    UNSAVED,
    /** A restore was refused because a server, a guest or a program uses its target. In a dry run, every other check has passed. */
    TARGET_RUNS,
    /** A restore was refused because the server that would load the dump does not answer. What only it can tell is unchecked. */
    SERVER_DOWN,
    /** A restore was refused because the folder of its target is missing. Nothing else is checked. */
    NO_FOLDER,

    /** Any other reason; the message says which. */
    OTHER;

    /** The stored form, as {@code agent-stopped}. */
    public String word() {
        return Letters.lower(name()).replace('_', '-');
    }

    /** Parses the output of {@link #word}. Unknown values from newer releases become {@link #OTHER}. */
    public static EndReason ofWord(String word) {
        return Stream.of(values())
                .filter(reason -> reason.word().equals(word))
                .findFirst()
                .orElse(OTHER);
    }

    /** Whether the request or its target is at fault, and not the backup. */
    public boolean isRefusal() {
        return this == REFUSED || this == TARGET_RUNS || this == SERVER_DOWN || this == NO_FOLDER;
    }

    /** Whether the cause could be a client that slept, shut down or lost its network. */
    public boolean isDisconnection() {
        return this == AGENT_UNREACHABLE || this == AGENT_STOPPED || this == STORAGE_UNREACHABLE;
    }
}
