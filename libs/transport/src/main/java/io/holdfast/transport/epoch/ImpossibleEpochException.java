package io.holdfast.transport.epoch;

import io.holdfast.standard.Epoch;

/** An epoch that no change of the active site can have led to. Refused, whoever says it. */
public final class ImpossibleEpochException extends IllegalArgumentException {
    /** Tells that {@code offered} came where {@code max} was the highest that was known. */
    public ImpossibleEpochException(Epoch offered, Epoch max) {
        super(
                "Refused epoch "
                        + offered
                        + ": it cannot follow "
                        + max
                        + ", the highest that is known here");
    }
}
