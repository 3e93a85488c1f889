package io.holdfast.replication.ship;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides whether a shipper waits for absent members of a pool that was wholly unreachable. A site's storages start one after
 * another, and the first would otherwise be sent every share, including frames that the others hold. Not thread-safe.
 */
final class PoolReturnWait {
    private final Duration limit;
    private boolean returning;
    private OptionalLong firstAnswerNanos = OptionalLong.empty();

    /** @param limit how long to wait after the first member has answered */
    PoolReturnWait(Duration limit) {
        this.limit = limit;
    }

    /** Records that no member has opened a session. A wait in progress is not extended, so an unstable link cannot prolong it. */
    void recordOutage() {
        returning = true;
    }

    /** Records an opened session, and returns whether to give it up and try again. */
    boolean shouldWait(boolean allPresent, long nowNanos) {
        long since = firstAnswerNanos.orElse(nowNanos);
        returning = returning && !allPresent && nowNanos - since < limit.toNanos();
        firstAnswerNanos = returning ? OptionalLong.of(since) : OptionalLong.empty();
        return returning;
    }
}
