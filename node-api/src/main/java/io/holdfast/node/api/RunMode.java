package io.holdfast.node.api;

/** What a run of a plan is for. A dry run previews any of these. */
public enum RunMode {
    /** Gives the active site's machines the newest data, unless they are in service already. */
    RECOVER,
    /** Gives them earlier data, even if they are in service. */
    REWIND,
    /** Stops the clients at one site, and starts them at the other without loss. */
    MOVE,
    /** Tries the backups on the passive site's machines, and changes nothing. */
    TEST
}
