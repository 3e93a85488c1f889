package io.holdfast.replication.state;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches values computed from one immutable part of the cluster state, which owns this object. Successive states share their
 * unchanged parts, so a value lives as long as its source and needs no invalidation. Values are never serialized. Thread-safe; two
 * threads may both compute a value.
 */
public final class DerivedValueCache {
    /** Identifies one kind of derived value. A key holds no data. */
    public static final class Key<V> {
        @SuppressWarnings("unchecked") // a value is stored only under a key of its type
        private @Nullable V lookUp(Map<Key<?>, Object> values) {
            return (V) values.get(this);
        }
    }

    /** Copied on write: there are tens of thousands of owners, most with one value. */
    private volatile Map<Key<?>, Object> values = Map.of();

    /** Returns a value, computing it on first use. Exceptions are not cached. */
    public <V> V get(Key<V> key, Supplier<V> compute) {
        return get(key, _ -> true, compute);
    }

    /** Returns a value that depends on more than its owner, computing it again if it is no longer valid. */
    public <V> V get(Key<V> key, Predicate<V> isValid, Supplier<V> compute) {
        V value = key.lookUp(values);
        if (value == null || !isValid.test(value)) {
            value = compute.get();
            synchronized (this) {
                Map<Key<?>, Object> next = new HashMap<>(values);
                next.put(key, value);
                values = Map.copyOf(next);
            }
        }
        return value;
    }
}
