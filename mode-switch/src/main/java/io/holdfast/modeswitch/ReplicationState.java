package io.holdfast.modeswitch;

/** The state of replication from the active site to the passive one (transitions R1 and R2). */
public enum ReplicationState {
    /** Writes are acknowledged PROTECTED. */
    SYNC,
    /** The peer has been silent for too long. No write is acknowledged as UNPROTECTED until ASYNC is committed. */
    ASYNC_WAIT,
    /** Writes are acknowledged UNPROTECTED: the RPO is at risk. */
    ASYNC,
    /** The peer is back and catching up. */
    CATCHUP
}
