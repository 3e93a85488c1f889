package io.holdfast.replication.state;

/**
 * The status of replication to the other site.
 *
 * @param sinceMicros the leader's time when the mode changed, epoch microseconds
 * @param lastProtectedIndex this lineage's protected index at that time
 */
public record ReplicationStatus(Mode mode, long sinceMicros, long lastProtectedIndex) {
    /** Whether writes currently reach the other site before they are acknowledged. */
    public enum Mode {
        /** Writes are acknowledged PROTECTED. */
        SYNC,
        /** The other site is silent; still waiting for it. */
        ASYNC_WAIT,
        /** Writes are acknowledged UNPROTECTED: RPO at risk. */
        ASYNC,
        /** The other site is back and receives what it lacks. */
        CATCHUP;

        static Mode ofWord(String word) {
            return StateValueCodec.constant(
                    Mode.class, word, "replication state", "SYNC, ASYNC_WAIT, ASYNC or CATCHUP");
        }
    }
}
