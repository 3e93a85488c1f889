package io.holdfast.storage.client;

import java.time.Duration;

/** Estimates the round trip to a storage as the fastest of the recent answers. Thread-safe. */
final class LinkLatency {
    /** The data connections on a high-latency link: 12 MiB of default send buffers. A fourth gained nothing in ops/bench/link. */
    static final int CONNECTIONS = 3;

    /** Below this round trip, one connection carries 2 Gbit/s. */
    private static final long HIGH_LATENCY_NANOS = Duration.ofMillis(15).toNanos();

    /** After this time a slower answer replaces the fastest one: the route may have changed. */
    private static final long SAMPLE_TTL_NANOS = Duration.ofSeconds(5).toNanos();

    private long fastestNanos = Long.MAX_VALUE;
    private long fastestAt;
    private volatile boolean high;

    /** Takes {@link System#nanoTime} values. The first sample alone decides nothing, because it includes connecting. */
    synchronized void recordRoundTrip(long sentNanos, long nowNanos) {
        boolean first = fastestNanos == Long.MAX_VALUE;
        if (nowNanos - sentNanos <= fastestNanos || nowNanos - fastestAt > SAMPLE_TTL_NANOS) {
            fastestNanos = nowNanos - sentNanos;
            fastestAt = nowNanos;
        }
        high = !first && fastestNanos >= HIGH_LATENCY_NANOS;
    }

    boolean isHigh() {
        return high;
    }
}
