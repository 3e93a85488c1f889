package io.holdfast.node.server;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * A periodic task of the active site's leader.
 *
 * @param idlePeriod the pause between rounds while the node is idle
 * @param factory makes the round, once for each leadership
 */
record LeaderTask(String name, Duration period, Duration idlePeriod, Supplier<Runnable> factory) {
    /** Shorter than a channel's one-minute idle timeout, because a new handshake costs more than a round. */
    static final Duration DEFAULT_IDLE_PERIOD = Duration.ofSeconds(50);

    /** A task that keeps its state from one leadership to the next. */
    static LeaderTask of(String name, Duration period, Runnable round) {
        return new LeaderTask(name, period, DEFAULT_IDLE_PERIOD, () -> round);
    }
}
