package io.holdfast.node.console;

import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Comparators;
import io.holdfast.node.api.ApiException;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches slow answers for each user, so that a page opens at once even when a site is down. At most one request of each kind is in
 * flight, and only on a page's demand. Thread-safe.
 */
@Singleton
final class AnswerCache {
    /** How far past its maximum age an answer may be, and still be shown without a long wait for a new one. */
    static final Duration MAX_STALENESS = Duration.ofMinutes(1);

    /** The maximum age of an answer whose inputs are unchanged, since periods such as "the last 24 hours" still move. */
    static final Duration UNCHANGED_TTL = Duration.ofMinutes(1);

    /** How long a change of the cluster state takes to reach the catalogs. */
    static final Duration CATALOG_DELAY = Duration.ofSeconds(5);

    /** Caps the pause between background reloads while the cluster state keeps changing: 300 times the query's duration. */
    static final Duration MAX_RELOAD_INTERVAL = UNCHANGED_TTL;

    private static final Duration FIRST_LOAD_TIMEOUT = Duration.ofSeconds(15);
    private static final int MAX_ENTRIES = 128;

    private record Key(String userKey, String queryKey) {}

    private final InstantSource clock;
    private final Map<Key, Slot> slots = CacheBuilder.newBuilder()
            .maximumSize(MAX_ENTRIES)
            .expireAfterAccess(Duration.ofMinutes(10))
            .<Key, Slot>build()
            .asMap();

    AnswerCache(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Returns an answer no older than {@code maxAge}, or the previous one if loading takes longer than {@code maxWait}.
     *
     * @param queryKey identifies the query of {@code loader}, and so its result type
     * @throws ApiException from {@code loader}; UNAVAILABLE while there is no answer yet
     */
    @SuppressWarnings("unchecked")
    <T> CachedAnswer<T> get(String userKey, String queryKey, Duration maxAge, Duration maxWait, Supplier<T> loader) {
        Slot slot = slots.computeIfAbsent(new Key(userKey, queryKey), _ -> new Slot());
        CachedAnswer<?> lastAnswer = slot.lastAnswer;
        if (lastAnswer != null && isYoungerThan(lastAnswer, maxAge)) {
            return (CachedAnswer<T>) lastAnswer;
        }
        CachedAnswer<?> usable =
                lastAnswer != null && isYoungerThan(lastAnswer, maxAge.plus(MAX_STALENESS)) ? lastAnswer : null;
        try {
            return (CachedAnswer<T>) slot.load(loader)
                    .get((usable == null ? FIRST_LOAD_TIMEOUT : maxWait).toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException e) {
            if (lastAnswer != null) {
                return (CachedAnswer<T>) lastAnswer;
            }
        }
        throw ApiException.unavailable("The cluster has not answered yet.", "Try again in a moment.");
    }

    /**
     * How fresh a cached answer must be.
     *
     * @param maxAge the age at which the query is repeated
     * @param changedAt when the query's inputs last changed; an earlier answer is outdated
     */
    record Freshness(Duration maxAge, Instant changedAt) {}

    /**
     * Returns how fresh an answer must be, for a query whose result changes only with its inputs.
     *
     * @param inputs the current value of those inputs
     * @param urgent whether a user is waiting for the page
     */
    Freshness requiredFreshness(String userKey, String queryKey, Object inputs, boolean urgent) {
        Slot slot = slots.computeIfAbsent(new Key(userKey, queryKey), _ -> new Slot());
        Instant changedAt = slot.updateInputs(inputs);
        CachedAnswer<?> lastAnswer = slot.lastAnswer;
        if (lastAnswer == null || lastAnswer.requestedAt().isBefore(changedAt)) {
            Duration pause = Comparators.min(slot.loadTime.multipliedBy(300), MAX_RELOAD_INTERVAL);
            return new Freshness(urgent ? Duration.ZERO : pause, changedAt);
        }
        return new Freshness(
                lastAnswer.requestedAt().isBefore(changedAt.plus(CATALOG_DELAY)) ? CATALOG_DELAY : UNCHANGED_TTL,
                changedAt);
    }

    private boolean isYoungerThan(CachedAnswer<?> answer, Duration maxAge) {
        return Duration.between(answer.requestedAt(), clock.instant()).abs().compareTo(maxAge) < 0;
    }

    /** Drops a user's cached answers, so that the user sees a change just made. */
    void invalidate(String userKey) {
        slots.keySet().removeIf(key -> key.userKey().equals(userKey));
    }

    private final class Slot {
        volatile @Nullable CachedAnswer<?> lastAnswer;
        volatile Duration loadTime = Duration.ZERO;
        private @Nullable CompletableFuture<CachedAnswer<?>> pendingLoad;
        private @Nullable CachedAnswer<Object> inputs;

        /** Records the current inputs, and returns when they last changed. */
        synchronized Instant updateInputs(Object current) {
            if (inputs == null || !inputs.value().equals(current)) {
                inputs = new CachedAnswer<>(current, clock.instant());
            }
            return inputs.requestedAt();
        }

        synchronized CompletableFuture<CachedAnswer<?>> load(Supplier<?> loader) {
            if (pendingLoad == null || pendingLoad.isDone()) {
                Instant at = clock.instant();
                pendingLoad = CompletableFuture.supplyAsync(
                        () -> {
                            CachedAnswer<?> answer = new CachedAnswer<Object>(loader.get(), at);
                            loadTime = Duration.between(at, clock.instant());
                            lastAnswer = answer;
                            return answer;
                        },
                        Thread::startVirtualThread);
            }
            return pendingLoad;
        }
    }
}
