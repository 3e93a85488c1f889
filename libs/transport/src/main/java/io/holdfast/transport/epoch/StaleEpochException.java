package io.holdfast.transport.epoch;

import io.holdfast.standard.Epoch;

/** A request of an epoch lower than one that was obeyed before. Refused: certainly not done. */
public final class StaleEpochException extends Exception {
    private final Epoch max;

    /** Tells that {@code offered} came after {@code max} had been obeyed. */
    public StaleEpochException(Epoch offered, Epoch max) {
        super(
                "Refused epoch "
                        + offered
                        + ": epoch "
                        + max
                        + " is already in effect here. The sender has missed a failover");
        this.max = max;
    }

    /** The highest epoch obeyed. */
    public Epoch max() {
        return max;
    }
}
