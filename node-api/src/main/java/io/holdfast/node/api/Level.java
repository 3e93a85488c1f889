package io.holdfast.node.api;

/** Whether a write survives the loss of a site. */
public enum Level {
    /** A quorum of each site has acknowledged it, from its disk: it survives the loss of either. */
    PROTECTED,
    /** Only in the active site's log, and lost with that site. May become PROTECTED later. */
    UNPROTECTED
}
