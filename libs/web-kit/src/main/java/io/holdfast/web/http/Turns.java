package io.holdfast.web.http;

import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** Lets each person have few requests at once whose answers may take many megabytes of the heap. Thread-safe. */
public final class Turns {
    public static final int EACH = 3;

    private final Duration patience;
    private final Map<String, Semaphore> free =
            CacheBuilder.newBuilder().weakValues().<String, Semaphore>build().asMap();

    /** Closed once, when the answer is made. */
    public interface Turn extends AutoCloseable {
        @Override
        void close();
    }

    /** With the time for which a further request waits. */
    public Turns(Duration patience) {
        this.patience = patience;
    }

    /**
     * Waits for one.
     *
     * @throws ApiException UNAVAILABLE when none comes
     */
    public Turn take(String person) {
        Semaphore own = free.computeIfAbsent(person, _ -> new Semaphore(EACH, true));
        if (!Uninterruptibles.tryAcquireUninterruptibly(own, patience)) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "This node still works at " + EACH + " other requests of yours.",
                    "Ask again in a moment.");
        }
        return own::release;
    }
}
