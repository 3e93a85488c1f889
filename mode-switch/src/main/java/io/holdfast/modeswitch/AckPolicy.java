package io.holdfast.modeswitch;

import io.holdfast.standard.FormatException;

/** The cluster-wide policy for writes that cannot be PROTECTED. */
public enum AckPolicy {
    /** The write is acknowledged as UNPROTECTED, once the cluster state says that replication is ASYNC. */
    AVAILABILITY("availability"),
    /** The write is not acknowledged: it is refused beforehand, or its outcome is reported as unknown. */
    PROTECTION("protection");

    private final String word;

    AckPolicy(String word) {
        this.word = word;
    }

    /** Returns the name used in commands and output. */
    public String word() {
        return word;
    }

    /**
     * Parses a {@link #word}.
     *
     * @throws FormatException if it is unknown
     */
    public static AckPolicy ofWord(String word) {
        for (AckPolicy policy : values()) {
            if (policy.word.equals(word)) {
                return policy;
            }
        }
        throw new FormatException("ack policy", word, "availability or protection");
    }
}
