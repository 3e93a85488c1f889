package io.holdfast.harness.fault;

import io.holdfast.harness.history.OperationFailed;
import java.io.IOException;
import java.util.List;

/**
 * A fault that is in effect.
 *
 * @param machines those that it has hit
 */
record Injection(List<String> machines, Healing healing) {
    /** Ends a fault. */
    interface Healing {
        /** Returns how the fault was seen to have an effect; empty if it had none. */
        String heal() throws OperationFailed, IOException, InterruptedException;
    }
}
