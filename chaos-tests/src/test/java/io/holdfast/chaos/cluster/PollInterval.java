package io.holdfast.chaos.cluster;

import java.util.concurrent.TimeUnit;

/** The pause between two polls of a test. Each poll costs a TLS handshake, on the processors that the awaited node needs. */
public final class PollInterval {
    private PollInterval() {}

    /** Sleeps a fifth of the time since {@code beganNanos}: at least 100 ms, at most a second. */
    public static void sleep(long beganNanos) throws InterruptedException {
        long waited = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
        Thread.sleep(Math.clamp(waited / 5, 100, 1000));
    }
}
