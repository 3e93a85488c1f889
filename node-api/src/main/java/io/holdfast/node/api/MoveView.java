package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/**
 * The progress of a running failover or switchover.
 *
 * @param operation its id
 * @param steps those that are done, in order; the answer to the request begins with the same ones
 * @param doing a description of the current step; empty if unknown
 * @param doingMillis since the last of the steps
 */
public record MoveView(UUID operation, List<StepView> steps, String doing, long doingMillis) {
    public MoveView {
        steps = List.copyOf(steps);
    }
}
