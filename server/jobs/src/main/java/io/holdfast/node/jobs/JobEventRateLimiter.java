package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.JobEvent;
import java.util.concurrent.TimeUnit;

/**
 * Rate-limits an agent's events to what an honest one sends: a burst of about 2,000 log lines, then progress four times a
 * second. A long event counts once per KiB.
 */
final class JobEventRateLimiter {
    private static final int EVENTS = 2_500;
    private static final long NANOS = TimeUnit.SECONDS.toNanos(1);
    private int heard;
    private long since = System.nanoTime();

    void heard(JobEvent event) throws InterruptedException {
        heard += 1 + (event.getSerializedSize() >> 10);
        if (heard >= EVENTS) {
            TimeUnit.NANOSECONDS.sleep(NANOS - (System.nanoTime() - since));
            heard = 0;
            since = System.nanoTime();
        }
    }
}
