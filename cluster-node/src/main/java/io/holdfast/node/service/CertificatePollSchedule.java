package io.holdfast.node.service;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Decides which agents to ask for their certificates now. A visit costs a handshake, and with ten thousand agents that are all due, after a
 * node's start or because they are switched off, a node would do nothing else. So it makes {@value #PER_SECOND} a second, each agent in
 * its turn; a cluster of {@value #AT_FIRST} agents never waits. Thread-safe.
 */
final class CertificatePollSchedule {
    static final int PER_SECOND = 10;

    /** The most that are saved up, and the most that are under way: a silent machine holds one for seconds. */
    static final int AT_FIRST = 100;

    private static final long EACH_NANOS = TimeUnit.SECONDS.toNanos(1) / PER_SECOND;

    private long savedNanos = AT_FIRST * EACH_NANOS;
    private boolean hasBegun;
    private long lastNanos;
    private int underWay;

    /** The place in the list at which the next look begins. */
    private int place;

    /** Those that begin now. Each is to be {@link #ended}. */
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
