package io.holdfast.transport.epoch;

import io.holdfast.standard.Epoch;

/** The request's epoch is lower than one already accepted. The request had no effect. */
public final class StaleEpochException extends Exception {
    private final Epoch max;

    public StaleEpochException(Epoch offered, Epoch max) {
        super("Refused epoch %s: epoch %s is already in effect here. The sender has missed a failover"
                .formatted(offered, max));
        this.max = max;
    }

    /** The highest epoch accepted. */
    public Epoch max() {
        return max;
    }
}
