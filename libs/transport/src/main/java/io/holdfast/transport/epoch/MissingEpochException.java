package io.holdfast.transport.epoch;

import java.io.IOException;

/**
 * The stored epoch is missing or unreadable, so this process cannot fence requests. It must not serve until an operator readmits it
 * with the cluster's current epoch; it never restarts at epoch 0.
 */
public final class MissingEpochException extends IOException {
    public MissingEpochException(String message) {
        super(message);
    }
}
