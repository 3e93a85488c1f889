package io.holdfast.modeswitch;

/** The ways in which a new epoch begins. */
public enum EpochChangeKind {
    /** {@code init} opened the cluster's first epoch. */
    FIRST,
    /** An operator moved the cluster to the other site without loss, or such a move was taken back. */
    PLANNED,
    /** An operator gave up the site that was active. */
    FORCED,
    /** The passive site and the witness had lost the active one (P3). */
    AUTOMATIC;

    /** Whether the site that was active is given up, with what only it has. */
    public boolean losesASite() {
        return this == FORCED || this == AUTOMATIC;
    }
}
