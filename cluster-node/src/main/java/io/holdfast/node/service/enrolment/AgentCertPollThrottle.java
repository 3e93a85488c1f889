package io.holdfast.node.service.enrolment;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Decides which agents to ask for their certificates now. Each poll costs a handshake, and ten thousand due agents (after a
 * restart, or when they are offline) would saturate a node. So it polls {@value #POLLS_PER_SECOND} per second in rotation, with an
 * initial burst of {@value #MAX_BURST}. Thread-safe.
 */
final class AgentCertPollThrottle {
    static final int POLLS_PER_SECOND = 10;

    /** Limits both the burst and the polls in progress, since an unresponsive machine occupies a poll for seconds. */
    static final int MAX_BURST = 100;

    private static final long NANOS_PER_POLL = TimeUnit.SECONDS.toNanos(1) / POLLS_PER_SECOND;

    private long creditNanos = MAX_BURST * NANOS_PER_POLL;
    private boolean started;
    private long lastNanos;
    private int inFlight;

    /** The list index at which the next scan starts. */
    private int cursor;

    /** Returns the items to poll now. Call {@link #release} when each poll ends. */
    synchronized <T> List<T> acquire(List<T> all, Predicate<T> isDue, long nowNanos) {
        if (started) {
            creditNanos = Math.min(MAX_BURST * NANOS_PER_POLL, creditNanos + nowNanos - lastNanos);
        }
        started = true;
        lastNanos = nowNanos;
        List<T> selected = new ArrayList<>();
        for (int left = all.size(); left > 0 && creditNanos >= NANOS_PER_POLL && inFlight < MAX_BURST; left--) {
            cursor %= all.size();
            T one = all.get(cursor++);
            if (isDue.test(one)) {
                selected.add(one);
                creditNanos -= NANOS_PER_POLL;
                inFlight++;
            }
        }
        return selected;
    }

    synchronized void release() {
        inFlight--;
    }
}
