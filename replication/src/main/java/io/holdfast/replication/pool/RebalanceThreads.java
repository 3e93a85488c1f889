package io.holdfast.replication.pool;

import io.grpc.Context;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of a {@link PoolRebalancer}. They are never interrupted: files would close. Thread-safe. */
final class RebalanceThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PoolRebalancer.class);

    private final Duration afterFailure;
    private final Context.CancellableContext calls = Context.ROOT.withCancellation();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();

    /** @param afterFailure the pause after a round that has thrown */
    RebalanceThreads(Duration afterFailure) {
        this.afterFailure = afterFailure;
    }

    synchronized boolean isEmpty() {
        return threads.isEmpty();
    }

    boolean isOpen() {
        return closed.getCount() > 0;
    }

    /** Starts one; each round answers the pause after it. */
    synchronized void repeat(String name, Supplier<Duration> round) {
        threads.add(
                Thread.ofPlatform()
                        .daemon()
                        .name(name)
                        .start(
                                calls.wrap(() -> {
                                    boolean goesOn = true;
                                    while (goesOn) {
                                        Duration pause = afterFailure;
                                        try {
                                            pause = round.get();
                                        } catch (RuntimeException | OutOfMemoryError e) {
                                            LOG.warn("{} continues later", name, e);
                                        }
                                        goesOn = rest(pause.toNanos());
                                    }
                                })));
    }

    /** @return false once this is closed */
    boolean rest(long nanos) {
        try {
            return !closed.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void close() {
        closed.countDown();
        calls.cancel(null);
        List<Thread> running;
        synchronized (this) {
            running = List.copyOf(threads);
        }
        try {
            for (Thread thread : running) {
                thread.join(Duration.ofSeconds(10));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
