package io.holdfast.transport.epoch;

import io.holdfast.standard.Epoch;

/** The epoch cannot have resulted from any change of the active site. Refused regardless of the sender. */
public final class ImpossibleEpochException extends IllegalArgumentException {
    public ImpossibleEpochException(Epoch offered, Epoch max) {
        super("Refused epoch %s: it cannot follow %s, the highest that is known here".formatted(offered, max));
    }
}
