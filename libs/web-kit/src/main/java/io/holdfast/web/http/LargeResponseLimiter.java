package io.holdfast.web.http;

import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** Limits each user's concurrent requests whose responses may take many megabytes of heap. Thread-safe. */
public final class LargeResponseLimiter {
    public static final int EACH = 3;

    private final Duration patience;
    private final Map<String, Semaphore> free =
            CacheBuilder.newBuilder().weakValues().<String, Semaphore>build().asMap();

    /** Must be closed exactly once, when the response has been built. */
    public interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    public LargeResponseLimiter(Duration patience) {
        this.patience = patience;
    }

    /**
     * Waits for one of the user's permits.
     *
     * @throws ApiException UNAVAILABLE on timeout
     */
    public Permit take(String person) {
        Semaphore own = free.computeIfAbsent(person, _ -> new Semaphore(EACH, true));
        if (!Uninterruptibles.tryAcquireUninterruptibly(own, patience)) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "This node is still processing " + EACH + " other requests of yours.",
                    "Try again in a moment.");
        }
        return own::release;
    }
}
