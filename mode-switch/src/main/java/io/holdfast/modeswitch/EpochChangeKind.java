package io.holdfast.modeswitch;

/** The ways in which a new epoch begins (mode-switch/DESIGN.md). */
public enum EpochChangeKind {
    /** {@code init} opened the cluster's first epoch. */
    FIRST,
    /** A switchover, or the rollback of one. */
    PLANNED,
    /** A manual failover. */
    FORCED,
    /** An automatic failover, after the passive site and the witness lost contact with the active site (P3). */
    AUTOMATIC;

    /** Whether the previously active site is left behind, with any data that only it has. */
    public boolean isFailover() {
        return this == FORCED || this == AUTOMATIC;
    }
}
