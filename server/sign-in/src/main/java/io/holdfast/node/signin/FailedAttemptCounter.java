package io.holdfast.node.signin;

import io.holdfast.web.page.SignInDeniedException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;

/**
 * Counts failed attempts by key. After the free attempts, the delay starts at 15 seconds and doubles up to 5 minutes. An idle hour
 * resets it. An attempt counts as failed from its start, so parallel attempts gain nothing. Keeps the newest 10,000 keys.
 * Thread-safe.
 */
final class FailedAttemptCounter {
    private static final Duration FIRST = Duration.ofSeconds(15);
    private static final Duration LONGEST = Duration.ofMinutes(5);
    private static final Duration FORGOTTEN = Duration.ofHours(1);
    private static final int KEYS = 10_000;

    private record Count(int wrong, Instant last) {}

    private final int free;
    private final LinkedHashMap<String, Count> counts = new LinkedHashMap<>();

    FailedAttemptCounter(int free) {
        this.free = free;
    }

    /**
     * Counts an attempt, and returns the number of failures before it.
     *
     * @throws SignInDeniedException if the attempt is too early; it is then not counted
     */
    synchronized int begin(String key, Instant now) throws SignInDeniedException {
        int wrong = wrong(key, now);
        counts.putLast(key, new Count(wrong + 1, now));
        if (counts.size() > KEYS) {
            counts.pollFirstEntry();
        }
        return wrong;
    }

    /** Returns the number of failures, without counting an attempt. Throws if an attempt now would be too early. */
    synchronized int wrong(String key, Instant now) throws SignInDeniedException {
        Count count = counts.getOrDefault(key, new Count(0, now));
        Duration since = Duration.between(count.last(), now).abs();
        int wrong = since.compareTo(FORGOTTEN) > 0 ? 0 : count.wrong();
        if (wrong >= free) {
            long pause =
                    Math.min(LONGEST.toSeconds(), FIRST.toSeconds() << Math.min(wrong - free, 10));
            if (since.toSeconds() < pause) {
                throw new SignInDeniedException(
                        "Too many failed attempts. Try again in "
                                + (pause - since.toSeconds())
                                + " s, or at another node.",
                        true);
            }
        }
        return wrong;
    }

    /** Uncounts the last attempt; earlier failures still count. */
    synchronized void takeBack(String key) {
        counts.computeIfPresent(
                key, (_, c) -> c.wrong() == 1 ? null : new Count(c.wrong() - 1, c.last()));
    }

    synchronized void forget(String key) {
        counts.remove(key);
    }
}
