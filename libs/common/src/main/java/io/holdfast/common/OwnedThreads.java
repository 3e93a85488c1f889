package io.holdfast.common;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

/** The virtual threads of a component, which end when it closes. Thread-safe. */
public final class OwnedThreads implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    /** Runs the work in a new thread; does nothing once this is closed. */
    public void start(String name, Runnable work) {
        try {
            executor.execute(() -> {
                Thread.currentThread().setName(name);
                work.run();
            });
        } catch (RejectedExecutionException closed) {
            // The caller has not yet noticed that the component is closed.
        }
    }

    /** Interrupts the threads, and waits briefly for their end. */
    @Override
    public void close() {
        executor.shutdownNow();
        var _ = Uninterruptibles.awaitTerminationUninterruptibly(executor, CLOSE_TIMEOUT);
    }
}
