package io.holdfast.web.http;

import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** Limits each user's concurrent requests whose responses may take many megabytes of heap. Thread-safe. */
public final class LargeResponseLimiter {
    public static final int MAX_REQUESTS_PER_USER = 3;

    private final Duration timeout;
    private final Map<String, Semaphore> permitsByUser =
            CacheBuilder.newBuilder().weakValues().<String, Semaphore>build().asMap();

    /** Must be closed exactly once, when the response has been built. */
    public interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    public LargeResponseLimiter(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Waits for one of the user's permits.
     *
     * @throws ApiException UNAVAILABLE on timeout
     */
    public Permit acquire(String user) {
        Semaphore permits = permitsByUser.computeIfAbsent(user, _ -> new Semaphore(MAX_REQUESTS_PER_USER, true));
        if (!Uninterruptibles.tryAcquireUninterruptibly(permits, timeout)) {
            throw ApiException.unavailable(
                    "This node is still processing %s other requests of yours.".formatted(MAX_REQUESTS_PER_USER),
                    "Try again in a moment.");
        }
        return permits::release;
    }
}
