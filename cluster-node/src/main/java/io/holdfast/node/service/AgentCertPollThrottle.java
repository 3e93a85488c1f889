package io.holdfast.node.service;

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
    static final int PER_SECOND = 10;

    /** Limits both the burst and the polls in progress, since an unresponsive machine occupies a poll for seconds. */
    static final int AT_FIRST = 100;

    private static final long EACH_NANOS = TimeUnit.SECONDS.toNanos(1) / PER_SECOND;

    private long savedNanos = AT_FIRST * EACH_NANOS;
    private boolean hasBegun;
    private long lastNanos;
    private int underWay;

    /** The list index at which the next scan starts. */
    private int place;

    /** Returns the items to poll now. Call {@link #release} when each poll ends. */
    synchronized <T> List<T> next(List<T> all, Predicate<T> isDue, long nowNanos) {
        if (hasBegun) {
            savedNanos = Math.min(AT_FIRST * EACH_NANOS, savedNanos + nowNanos - lastNanos);
        }
        hasBegun = true;
        lastNanos = nowNanos;
        List<T> begin = new ArrayList<>();
        for (int left = all.size();
                left > 0 && savedNanos >= EACH_NANOS && underWay < AT_FIRST;
                left--) {
            place %= all.size();
            T one = all.get(place++);
            if (isDue.test(one)) {
                begin.add(one);
                savedNanos -= EACH_NANOS;
                underWay++;
            }
        }
        return begin;
    }

    synchronized void ended() {
        underWay--;
    }
}
