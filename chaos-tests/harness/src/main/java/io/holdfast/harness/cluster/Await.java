package io.holdfast.harness.cluster;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.node.api.ApiException;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;

/** Repeats a call until the cluster lets it succeed. */
public final class Await {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

    private Await() {}

    /** A call that throws until its condition is met. */
    public interface Attempt<T> {
        T get() throws OperationFailed, CliDriver.CommandFailed, IOException, InterruptedException;
    }

    /**
     * Retries the attempt until it succeeds, and returns its result.
     *
     * @throws OperationFailed with the last error, after the timeout
     */
    public static <T> T untilSuccess(Duration timeout, Attempt<T> attempt)
            throws OperationFailed, IOException, InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                return attempt.get();
            } catch (OperationFailed | CliDriver.CommandFailed | ApiException | RemoteException e) {
                if (System.nanoTime() > end) {
                    throw OperationFailed.indeterminate("after " + timeout.toSeconds() + " s: " + e.getMessage());
                }
            }
            Thread.sleep(RETRY_INTERVAL);
        }
    }

    /** Fails the current attempt with this message unless the condition holds. */
    public static void require(boolean condition, String message) throws OperationFailed {
        if (!condition) {
            throw OperationFailed.definite(message);
        }
    }

    /** Waits until the condition holds; after the timeout, fails with this message. */
    public static void until(Duration timeout, Attempt<Boolean> condition, String message)
            throws OperationFailed, IOException, InterruptedException {
        untilSuccess(timeout, () -> {
            require(condition.get(), message);
            return true;
        });
    }
}
