package io.holdfast.replication.ship;

import java.time.Duration;

/** Derives a {@link ShipFlow} from samples of a shipper's counters. Thread-safe. */
final class ShipFlowMeter {
    private static final long WINDOW_NANOS = Duration.ofSeconds(3).toNanos();
    private static final long STALL_TIMEOUT_NANOS = Duration.ofMinutes(1).toNanos();
    private static final double SMOOTHING_FACTOR = 0.3;

    /**
     * A shipper's counters at one time.
     *
     * @param passedBytes how far the peer's durable position has advanced in this window, including frames it already had
     * @param movedBytes the bytes sent since the shipper started
     */
    record Sample(long nanos, boolean connected, long backlogBytes, long passedBytes, long movedBytes) {}

    private Sample windowStart;
    private long lastMovedBytes;
    private long sentAtNanos;
    private long throttledAtNanos;
    private long progressAtNanos;
    private double bytesPerSecond;

    ShipFlowMeter(long nowNanos) {
        windowStart = new Sample(nowNanos, false, 0, 0, 0);
        sentAtNanos = nowNanos - WINDOW_NANOS;
        throttledAtNanos = nowNanos - WINDOW_NANOS;
        progressAtNanos = nowNanos;
    }

    synchronized void recordThrottled(long nowNanos) {
        throttledAtNanos = nowNanos;
        progressAtNanos = nowNanos;
    }

    /** Takes a sample. @return whether it begins a new window */
    synchronized boolean add(Sample sample) {
        if (sample.movedBytes() != lastMovedBytes) {
            lastMovedBytes = sample.movedBytes();
            sentAtNanos = sample.nanos();
            progressAtNanos = sample.nanos();
        } else if (sample.backlogBytes() == 0 || sample.passedBytes() > 0) {
            progressAtNanos = sample.nanos();
        }
        long nanos = sample.nanos() - windowStart.nanos();
        if (nanos < WINDOW_NANOS) {
            return false;
        }
        // Only a window that was busy throughout and never throttled shows the link's capacity.
        if (windowStart.connected()
                && sample.connected()
                && sample.passedBytes() < windowStart.backlogBytes()
                && throttledAtNanos - windowStart.nanos() < 0) {
            // Sent bytes include those in buffers, and passed bytes those that the peer had.
            double measured =
                    Math.min(sample.passedBytes(), sample.movedBytes() - windowStart.movedBytes()) * 1e9 / nanos;
            bytesPerSecond =
                    bytesPerSecond == 0 ? measured : bytesPerSecond + SMOOTHING_FACTOR * (measured - bytesPerSecond);
        }
        windowStart = sample;
        return true;
    }

    synchronized ShipFlow flow(Sample sample) {
        boolean limited = sample.nanos() - throttledAtNanos < WINDOW_NANOS;
        return new ShipFlow(
                sample.backlogBytes(),
                sample.connected() && sample.nanos() - progressAtNanos < STALL_TIMEOUT_NANOS,
                limited || sample.nanos() - sentAtNanos < WINDOW_NANOS,
                limited,
                (long) bytesPerSecond);
    }
}
