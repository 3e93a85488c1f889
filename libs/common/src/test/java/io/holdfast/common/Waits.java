package io.holdfast.common;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Awaitility with the settings of all tests. Conditions run at once and in the caller's thread, so
 * they need no synchronization with it. Uncaught exceptions of other threads do not end a wait,
 * because tests cause them on purpose.
 */
public final class Waits {
    private Waits() {}

    /** Waits as long as a unit test may run: five minutes. */
    public static ConditionFactory await() {
        return await(Duration.ofMinutes(5));
    }

    public static ConditionFactory await(Duration timeout) {
        return Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .dontCatchUncaughtExceptions()
                .atMost(timeout);
    }
}
