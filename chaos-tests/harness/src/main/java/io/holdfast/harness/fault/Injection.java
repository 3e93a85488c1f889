package io.holdfast.harness.fault;

import io.holdfast.harness.history.OperationFailed;
import java.io.IOException;
import java.util.List;

/**
 * A fault that is in effect.
 *
 * @param machines the affected machines
 */
record Injection(List<String> machines, Healing healing) {
    /** Ends a fault. */
    interface Healing {
        /** Heals the fault, and returns evidence of its effect; empty if it had none. */
        String heal() throws OperationFailed, IOException, InterruptedException;
    }
}
