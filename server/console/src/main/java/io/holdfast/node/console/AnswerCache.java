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
    /** An answer that is so much older than wanted is not shown any more. */
    static final Duration USELESS = Duration.ofMinutes(1);

    /** So long an answer lasts of which only the clock moves anything: "the last 24 hours". */
    static final Duration KEPT = Duration.ofMinutes(1);

    /** So long after the cluster state the catalogs have heard of a change. */
    static final Duration SETTLES = Duration.ofSeconds(5);

    /** While the cluster state keeps changing, an open page has a question asked for a three-hundredth of the time, and at least so often. */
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
     * An answer that is no older than {@code fresh}, or the last one where a new one takes longer than {@code patience}.
     *
     * @param question names what {@code ask} asks, and so its type
     * @throws ApiException as {@code ask} does; UNAVAILABLE while there is no answer yet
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
     * What is wanted of the answer to a question.
     *
     * @param fresh how old it may be, before the question is asked again
     * @param changed one of before is behind
     */
    record Wanted(Duration fresh, Instant changed) {}

    /**
     * For a question whose answer changes only with something else.
     *
     * @param basis that something, as it is now
     * @param urgent whether somebody waits for the page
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

    /** A person has changed something, and expects to see it. */
    void forget(String person) {
        slots.keySet().removeIf(key -> key.person().equals(person));
    }

    private final class Slot {
        volatile @Nullable CachedAnswer<?> last;
        volatile Duration took = Duration.ZERO;
        private @Nullable CompletableFuture<CachedAnswer<?>> asked;
        private @Nullable CachedAnswer<Object> basis;

        /** When the basis was first seen as it is now. */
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
