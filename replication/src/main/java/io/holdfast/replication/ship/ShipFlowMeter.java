package io.holdfast.replication.ship;

import java.time.Duration;

/** Derives a {@link ShipFlow} from samples of a shipper's counters. Thread-safe. */
final class ShipFlowMeter {
    private static final long WINDOW = Duration.ofSeconds(3).toNanos();
    private static final long STALLED = Duration.ofMinutes(1).toNanos();
    private static final double NEW_WEIGHT = 0.3;

    /**
     * A shipper's counters at one time.
     *
     * @param passedBytes how far the peer's durable position has advanced in this window, including frames it already had
     * @param movedBytes the bytes sent since the shipper started
     */
    record Sample(
            long nanos, boolean connected, long backlogBytes, long passedBytes, long movedBytes) {}

    private Sample start;
    private long lastMoved;
    private long sentAt;
    private long waitedAt;
    private long progressAt;
    private double speed;

    ShipFlowMeter(long nowNanos) {
        start = new Sample(nowNanos, false, 0, 0, 0);
        sentAt = nowNanos - WINDOW;
        waitedAt = nowNanos - WINDOW;
        progressAt = nowNanos;
    }

    synchronized void waited(long nowNanos) {
        waitedAt = nowNanos;
        progressAt = nowNanos;
    }

    /** Takes a sample. @return whether it begins a new window */
    synchronized boolean add(Sample now) {
        if (now.movedBytes() != lastMoved) {
            lastMoved = now.movedBytes();
            sentAt = now.nanos();
            progressAt = now.nanos();
        } else if (now.backlogBytes() == 0 || now.passedBytes() > 0) {
            progressAt = now.nanos();
        }
        long nanos = now.nanos() - start.nanos();
        if (nanos < WINDOW) {
            return false;
        }
        // Only a window that was busy throughout and never throttled shows the link's capacity.
        if (start.connected()
                && now.connected()
                && now.passedBytes() < start.backlogBytes()
                && waitedAt - start.nanos() < 0) {
            // Sent bytes include those in buffers, and passed bytes those that the peer had.
            double measured =
                    Math.min(now.passedBytes(), now.movedBytes() - start.movedBytes())
                            * 1e9
                            / nanos;
            speed = speed == 0 ? measured : speed + NEW_WEIGHT * (measured - speed);
        }
        start = now;
        return true;
    }

    synchronized ShipFlow flow(Sample now) {
        boolean limited = now.nanos() - waitedAt < WINDOW;
        return new ShipFlow(
                now.backlogBytes(),
                now.connected() && now.nanos() - progressAt < STALLED,
                limited || now.nanos() - sentAt < WINDOW,
                limited,
                (long) speed);
    }
}
