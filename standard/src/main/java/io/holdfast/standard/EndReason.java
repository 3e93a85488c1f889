package io.holdfast.standard;

import java.util.stream.Stream;

/** Why a job has failed or was cancelled. Decisions read this, so that messages can be reworded. */
public enum EndReason {
    /** The request cannot be followed as it is, as when the target exists. That says nothing against the backup. */
    REFUSED,
    /** The agent did not answer. */
    AGENT_UNREACHABLE,
    /** The agent was stopped or restarted during the job. */
    AGENT_STOPPED,
    /** The storage did not answer the agent. */
    STORAGE_UNREACHABLE,
    /** A change of sites or a roaming client's absence has ended the job, which is to be repeated. */
    INTERRUPTED,
    /** Any other reason; the message says which. */
    OTHER;

    /** The stored form, as {@code agent-stopped}. */
    public String word() {
        return Letters.lower(name()).replace('_', '-');
    }

    /** Reads {@link #word}; a later release's word is {@link #OTHER}. */
    public static EndReason ofWord(String word) {
        return Stream.of(values())
                .filter(reason -> reason.word().equals(word))
                .findFirst()
                .orElse(OTHER);
    }

    /** Whether a client's sleep, shutdown or lost network explains it. */
    public boolean isDisconnection() {
        return this == AGENT_UNREACHABLE || this == AGENT_STOPPED || this == STORAGE_UNREACHABLE;
    }
}
