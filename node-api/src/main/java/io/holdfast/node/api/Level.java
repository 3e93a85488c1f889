package io.holdfast.node.api;

/** Whether a write survives the loss of a site. */
public enum Level {
    /** A quorum of each site has the write on disk, so it survives the loss of either site. */
    PROTECTED,
    /** Only in the active site's log, and lost with that site. May become PROTECTED later. */
    UNPROTECTED
}
