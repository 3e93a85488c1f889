package io.holdfast.common;

import com.google.common.collect.MapMaker;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Caches what was computed from an immutable value, for as long as that instance is reachable. Cluster states share unchanged
 * parts, so a resource or list keeps its identity until it changes and no invalidation is needed. A result must not reference its
 * key, or neither is ever collected. Thread-safe; two threads may compute the same result.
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
