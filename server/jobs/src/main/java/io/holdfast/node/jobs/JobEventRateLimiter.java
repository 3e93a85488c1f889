package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.JobEvent;
import java.util.concurrent.TimeUnit;

/**
 * Rate-limits an agent's events to what an honest one sends: a burst of about 2,000 log lines, then progress four times a
 * second. A long event counts once per KiB.
 */
final class JobEventRateLimiter {
    private static final int MAX_EVENTS_PER_WINDOW = 2_500;
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);
    private int eventsInWindow;
    private long windowStartNanos = System.nanoTime();

    void throttle(JobEvent event) throws InterruptedException {
        eventsInWindow += 1 + (event.getSerializedSize() >> 10);
        if (eventsInWindow >= MAX_EVENTS_PER_WINDOW) {
            TimeUnit.NANOSECONDS.sleep(WINDOW_NANOS - (System.nanoTime() - windowStartNanos));
            eventsInWindow = 0;
            windowStartNanos = System.nanoTime();
        }
    }
}
