package io.holdfast.node.api;

/**
 * The data that would be lost if the active site failed now.
 *
 * @param since when the oldest of it was acknowledged, or when the other site was recorded as unreachable, whichever is earlier
 * @param changes entries of the log that the other site is not known to have
 * @param bytes stored bytes of the data pieces that are not DR_PROTECTED
 */
public record RpoAtRisk(Moment since, long changes, long bytes) {}
