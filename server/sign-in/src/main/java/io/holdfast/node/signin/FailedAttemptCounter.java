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
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(15);
    private static final Duration MAX_DELAY = Duration.ofMinutes(5);
    private static final Duration RESET_INTERVAL = Duration.ofHours(1);
    private static final int MAX_KEYS = 10_000;

    private record Count(int failures, Instant lastAttempt) {}

    private final int freeAttempts;
    private final LinkedHashMap<String, Count> counts = new LinkedHashMap<>();

    FailedAttemptCounter(int freeAttempts) {
        this.freeAttempts = freeAttempts;
    }

    /**
     * Counts an attempt, and returns the number of failures before it.
     *
     * @throws SignInDeniedException if the attempt is too early; it is then not counted
     */
    synchronized int beginAttempt(String key, Instant now) throws SignInDeniedException {
        int failures = checkAllowed(key, now);
        counts.putLast(key, new Count(failures + 1, now));
        if (counts.size() > MAX_KEYS) {
            counts.pollFirstEntry();
        }
        return failures;
    }

    /** Returns the number of failures, without counting an attempt. Throws if an attempt now would be too early. */
    synchronized int checkAllowed(String key, Instant now) throws SignInDeniedException {
        Count count = counts.getOrDefault(key, new Count(0, now));
        Duration since = Duration.between(count.lastAttempt(), now).abs();
        int failures = since.compareTo(RESET_INTERVAL) > 0 ? 0 : count.failures();
        if (failures >= freeAttempts) {
            long pause =
                    Math.min(MAX_DELAY.toSeconds(), INITIAL_DELAY.toSeconds() << Math.min(failures - freeAttempts, 10));
            if (since.toSeconds() < pause) {
                throw new SignInDeniedException(
                        "Too many failed attempts. Try again in %s s, or at another node."
                                .formatted(pause - since.toSeconds()),
                        true);
            }
        }
        return failures;
    }

    /** Uncounts the last attempt; earlier failures still count. */
    synchronized void undoAttempt(String key) {
        counts.computeIfPresent(key, (_, c) -> c.failures() == 1 ? null : new Count(c.failures() - 1, c.lastAttempt()));
    }

    synchronized void reset(String key) {
        counts.remove(key);
    }
}
