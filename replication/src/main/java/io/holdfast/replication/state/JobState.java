package io.holdfast.replication.state;

/** The lifecycle state of a job. */
public enum JobState {
    /** Started; its outcome is not known. */
    OPEN,
    /** Everything was done. */
    COMPLETE,
    /** Done, but some files vanished or could not be read. */
    COMPLETE_WITH_WARNINGS,
    /** Not done; the message says why. */
    FAILED,
    /** Stopped on request, or by a change of the active site. */
    CANCELLED,
    /**
     * Stopped by a switchover that could not wait for it. A backup is resumed by another job; see {@link
     * JobRecord#awaitsSuccessor}.
     */
    CHECKPOINTED;

    /** Whether the job succeeded, with or without warnings. */
    public boolean isComplete() {
        return this == COMPLETE || this == COMPLETE_WITH_WARNINGS;
    }

    static JobState ofWord(String word) {
        return StateValueCodec.constant(JobState.class, word, "job state", "OPEN, COMPLETE, FAILED, ...");
    }
}
