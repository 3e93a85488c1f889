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
 * @param <V> the computed result
 */
public final class WeakMemoizer<K, V> {
    private final Map<K, V> cache = new MapMaker().weakKeys().makeMap();

    /** Returns the cached result for a key, computing it if absent. Exceptions are not cached. */
    public V get(K key, Function<? super K, ? extends V> compute) {
        return get(key, _ -> true, compute);
    }

    /** For results that depend on more than the key: also recomputes a cached result that fails {@code isValid}. */
    public V get(K key, Predicate<? super V> isValid, Function<? super K, ? extends V> compute) {
        V result = cache.get(key);
        if (result == null || !isValid.test(result)) {
            result = compute.apply(key);
            cache.put(key, result);
        }
        return result;
    }
}
