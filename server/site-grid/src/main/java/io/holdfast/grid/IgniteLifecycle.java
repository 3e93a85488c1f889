package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.apache.ignite.Ignite;
import org.apache.ignite.Ignition;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops one Ignite node on a separate thread, since either can hang. Thread-safe. */
final class IgniteLifecycle implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IgniteLifecycle.class);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);

    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private final Thread thread;
    private volatile @Nullable Ignite node;

    IgniteLifecycle(IgniteConfiguration settings, ComputeGrid.Worker worker, Consumer<String> onFailure) {
        thread = Thread.ofPlatform().name("grid-node").daemon().start(() -> run(settings, worker, onFailure));
    }

    private void run(IgniteConfiguration settings, ComputeGrid.Worker worker, Consumer<String> onFailure) {
        try (Ignite started = Ignition.start(settings)) {
            started.cluster().nodeLocalMap().put(MemberJob.WORKER_KEY, worker);
            node = started;
            stopRequested.await();
        } catch (InterruptedException | RuntimeException | LinkageError e) {
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            LOG.debug("The grid's node has ended", e);
            onFailure.accept(cause.toString());
        }
    }

    /** Returns the node, or null while it is starting. */
    @Nullable
    Ignite node() {
        return node;
    }

    @Override
    public void close() {
        stopRequested.countDown();
        if (node == null) {
            thread.interrupt(); // makes Ignite abort its startup
        }
        try {
            if (!thread.join(STOP_TIMEOUT)) {
                LOG.warn("The grid's node has not stopped yet");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
