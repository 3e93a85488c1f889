package io.holdfast.common;

import java.time.Duration;

/**
 * One wait with a time limit, which begins when the object is made. Not thread-safe.
 *
 * <pre>{@code
 * Retry retry = Retry.upTo(TIMEOUT, INTERVAL);
 * while (!isDone()) {
 *     if (!retry.pause()) {
 *         throw tooLate();
 *     }
 * }
 * }</pre>
 */
public final class Retry {
    /** Elapsed time, and the means to let it pass. */
    public interface Time {
        Time SYSTEM = new Time() {
            @Override
            public long nanos() {
                return System.nanoTime();
            }

            @Override
            public void sleep(Duration length) throws InterruptedException {
                Thread.sleep(length);
            }
        };

        long nanos();

        void sleep(Duration length) throws InterruptedException;
    }

    /** What is waited for. */
    public interface Condition<E extends Exception> {
        boolean holds() throws E;
    }

    private final Time time;
    private final Duration timeout;
    private final Duration interval;
    private final long beganNanos;

    public Retry(Time time, Duration timeout, Duration interval) {
        this.time = time;
        this.timeout = timeout;
        this.interval = interval;
        this.beganNanos = time.nanos();
    }

    public static Retry upTo(Duration timeout, Duration interval) {
        return new Retry(Time.SYSTEM, timeout, interval);
    }

    /** Sleeps until the next attempt is due. Returns false at once if the time is up, so a last attempt follows the limit. */
    public boolean pause() throws InterruptedException {
        if (isOver()) {
            return false;
        }
        time.sleep(interval);
        return true;
    }

    /** As {@link #pause}, but an interrupt ends the wait like the time limit. The thread stays interrupted. */
    public boolean tryPause() {
        return !isOver() && trySleep(time, interval);
    }

    /** Waits for the condition, and returns false if the time limit or an interrupt comes first. */
    public <E extends Exception> boolean until(Condition<E> condition) throws E {
        while (!condition.holds()) {
            if (!tryPause()) {
                return false;
            }
        }
        return true;
    }

    /** The pause of a loop without a time limit. Returns false after an interrupt, and the thread stays interrupted. */
    public static boolean trySleep(Duration length) {
        return trySleep(Time.SYSTEM, length);
    }

    private static boolean trySleep(Time time, Duration length) {
        try {
            time.sleep(length);
            return true;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean isOver() {
        return Duration.ofNanos(time.nanos() - beganNanos).compareTo(timeout) >= 0;
    }
}
