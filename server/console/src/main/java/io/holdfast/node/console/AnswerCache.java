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
    static final Duration USELESS = Duration.ofMinutes(1);

    /** The maximum age of an answer whose inputs are unchanged, since periods such as "the last 24 hours" still move. */
    static final Duration KEPT = Duration.ofMinutes(1);

    /** How long a change of the cluster state takes to reach the catalogs. */
    static final Duration SETTLES = Duration.ofSeconds(5);

    /** Caps the pause between background reloads while the cluster state keeps changing: 300 times the query's duration. */
    static final Duration LONGEST_PAUSE = KEPT;

    private static final Duration FIRST = Duration.ofSeconds(15);
    private static final int MOST = 128;

    private record Key(String person, String question) {}

    private final InstantSource clock;
    private final Map<Key, Slot> slots =
            CacheBuilder.newBuilder()
                    .maximumSize(MOST)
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
    <T> CachedAnswer<T> get(
            String person, String question, Duration fresh, Duration patience, Supplier<T> ask) {
        Slot slot = slots.computeIfAbsent(new Key(person, question), _ -> new Slot());
        CachedAnswer<?> last = slot.last;
        if (last != null && isYounger(last, fresh)) {
            return (CachedAnswer<T>) last;
        }
        CachedAnswer<?> usable = last != null && isYounger(last, fresh.plus(USELESS)) ? last : null;
        try {
            return (CachedAnswer<T>)
                    slot.ask(ask)
                            .get(
                                    (usable == null ? FIRST : patience).toMillis(),
                                    TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException e) {
            if (last != null) {
                return (CachedAnswer<T>) last;
            }
        }
        throw new ApiException(
                ApiException.Kind.UNAVAILABLE,
                "The cluster has not answered yet.",
                "Try again in a moment.");
    }

    /**
     * How fresh a cached answer must be.
     *
     * @param maxAge the age at which the query is repeated
     * @param changedAt when the query's inputs last changed; an earlier answer is outdated
     */
    record Wanted(Duration fresh, Instant changed) {}

    /**
     * Returns how fresh an answer must be, for a query whose result changes only with its inputs.
     *
     * @param inputs the current value of those inputs
     * @param urgent whether a user is waiting for the page
     */
    Wanted wanted(String person, String question, Object basis, boolean urgent) {
        Slot slot = slots.computeIfAbsent(new Key(person, question), _ -> new Slot());
        Instant changed = slot.changed(basis);
        CachedAnswer<?> last = slot.last;
        if (last == null || last.at().isBefore(changed)) {
            Duration pause = Comparators.min(slot.took.multipliedBy(300), LONGEST_PAUSE);
            return new Wanted(urgent ? Duration.ZERO : pause, changed);
        }
        return new Wanted(last.at().isBefore(changed.plus(SETTLES)) ? SETTLES : KEPT, changed);
    }

    private boolean isYounger(CachedAnswer<?> answer, Duration than) {
        return Duration.between(answer.at(), clock.instant()).abs().compareTo(than) < 0;
    }

    /** Drops a user's cached answers, so that the user sees a change just made. */
    void forget(String person) {
        slots.keySet().removeIf(key -> key.person().equals(person));
    }

    private final class Slot {
        volatile @Nullable CachedAnswer<?> last;
        volatile Duration took = Duration.ZERO;
        private @Nullable CompletableFuture<CachedAnswer<?>> asked;
        private @Nullable CachedAnswer<Object> basis;

        /** Records the current inputs, and returns when they last changed. */
        synchronized Instant changed(Object now) {
            if (basis == null || !basis.value().equals(now)) {
                basis = new CachedAnswer<>(now, clock.instant());
            }
            return basis.at();
        }

        synchronized CompletableFuture<CachedAnswer<?>> ask(Supplier<?> question) {
            if (asked == null || asked.isDone()) {
                Instant at = clock.instant();
                asked =
                        CompletableFuture.supplyAsync(
                                () -> {
                                    CachedAnswer<?> answer =
                                            new CachedAnswer<Object>(question.get(), at);
                                    took = Duration.between(at, clock.instant());
                                    last = answer;
                                    return answer;
                                },
                                Thread::startVirtualThread);
            }
            return asked;
        }
    }
}
