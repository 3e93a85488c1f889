package io.holdfast.storage.client;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Estimates the round trip to a storage as the fastest answer so far. Thread-safe. */
final class LinkLatency {
    /** Connections for frames on a long link: 16 MiB of default send buffers, enough for 1 Gbit/s at 100 ms. */
    static final int CONNECTIONS = 4;

    /** Below this round trip, one connection carries 2 Gbit/s. */
    private static final long LONG_NANOS = Duration.ofMillis(15).toNanos();

    /** The first answers include connecting and class loading. */
    private static final int LEAST_ANSWERS = 2;

    private final AtomicLong fastestNanos = new AtomicLong(Long.MAX_VALUE);
    private final AtomicLong answers = new AtomicLong();

    /** Notes an answer to a request that was sent at this {@link System#nanoTime}. */
    void answered(long sentNanos) {
        fastestNanos.accumulateAndGet(System.nanoTime() - sentNanos, Math::min);
        answers.incrementAndGet();
    }

    boolean isLong() {
        return answers.get() >= LEAST_ANSWERS && fastestNanos.get() >= LONG_NANOS;
    }
}
