package io.holdfast.common;

import com.google.common.collect.MapMaker;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Caches what was computed from an immutable value, for as long as that instance is reachable. The cluster's record shares all
 * that a change leaves alone, so a resource, or the list of all clients, is the same object until it changes, and nothing has to be
 * told that it is out of date. A result must not refer to its key, or neither would ever go. Thread-safe; two threads may both work
 * one out.
 *
 * @param <K> compared by identity
 * @param <V> what is worked out
 */
public final class WeakMemoizer<K, V> {
    private final Map<K, V> known = new MapMaker().weakKeys().makeMap();

    /** The result for a key. What {@code work} throws is not kept. */
    public V of(K key, Function<? super K, ? extends V> work) {
        return of(key, _ -> true, work);
    }

    /** The same where it depends on more than its key: it is worked out anew unless it still {@code holds}. */
    public V of(K key, Predicate<? super V> holds, Function<? super K, ? extends V> work) {
        V result = known.get(key);
        if (result == null || !holds.test(result)) {
            result = work.apply(key);
            known.put(key, result);
        }
        return result;
    }
}
