package io.holdfast.chaos.kit;

import io.holdfast.common.Waits;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/** Awaitility's settings for a cluster. */
public final class ClusterWaits {
    private ClusterWaits() {}

    /**
     * Polls ever less often, since each poll costs a TLS handshake on the processors that the awaited node needs. A command
     * that fails is repeated.
     */
    public static ConditionFactory atMost(Duration timeout) {
        return Waits.await(timeout)
                .pollInterval((count, _) -> Duration.ofMillis(Math.min(50L + 30L * count, 1000)))
                .ignoreException(CommandFailed.class);
    }

    /** Returns the first answer that is as expected. A timeout shows the last answer, and the {@code diagnosis}. */
    public static <T> T until(Duration timeout, Callable<T> query, Predicate<T> expected, Supplier<String> diagnosis) {
        AtomicReference<Object> last = new AtomicReference<>();
        Callable<T> recorded = () -> {
            try {
                T answer = query.call();
                last.set(answer);
                return answer;
            } catch (CommandFailed e) {
                last.set(e.getMessage());
                throw e;
            }
        };
        try {
            return atMost(timeout).until(recorded, expected);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "Waited %d s; last seen: %s%n%s".formatted(timeout.toSeconds(), last.get(), diagnosis.get()), e);
        }
    }
}
