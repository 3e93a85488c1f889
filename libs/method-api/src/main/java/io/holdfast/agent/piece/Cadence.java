package io.holdfast.agent.piece;

import io.holdfast.common.Retry;
import io.holdfast.standard.Continuous;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;

/** The moments of one continuous job: the next whole second, and then the multiples of an interval. Not thread-safe. */
public final class Cadence {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final JobMonitor monitor;
    private final long intervalSeconds;
    private final long beganNanos = System.nanoTime();
    private boolean isFirst = true;
    private boolean isLast;

    public Cadence(JobMonitor monitor, Duration interval) {
        this.monitor = monitor;
        this.intervalSeconds = interval.toSeconds();
    }

    /** False once {@link #next} has given the job's last moment. */
    public boolean hasNext() {
        return !isLast;
    }

    /** Waits for the next moment, and returns it. A job that is to finish gets one more, at the next whole second. */
    public Instant next() throws InterruptedIOException {
        long second = Instant.now().getEpochSecond();
        while (true) {
            // Read first, so that the last moment is later than the request to finish.
            boolean isFinishing = monitor.isFinishing();
            Instant now = Instant.now();
            second = Math.min(second, now.getEpochSecond()); // the clock may have been set back
            long step = isFirst ? 1 : intervalSeconds;
            Instant due = Instant.ofEpochSecond(isFinishing ? now.getEpochSecond() + 1 : (second / step + 1) * step);
            Duration left = Duration.between(now, due);
            if (isFinishing || left.compareTo(POLL_INTERVAL) <= 0) {
                sleep(left.isNegative() ? Duration.ZERO : left.plusMillis(1));
                isFirst = false;
                isLast = isFinishing || System.nanoTime() - beganNanos >= Continuous.JOB_DURATION.toNanos();
                return left.isNegative() ? Instant.ofEpochSecond(now.getEpochSecond()) : due;
            }
            sleep(POLL_INTERVAL);
        }
    }

    private void sleep(Duration time) throws InterruptedIOException {
        if (!Retry.trySleep(time)) {
            throw new InterruptedIOException("The agent is stopping");
        }
        monitor.checkCancelled();
    }
}
