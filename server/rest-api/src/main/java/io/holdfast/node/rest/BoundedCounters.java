package io.holdfast.node.rest;

import java.util.HashMap;
import java.util.Map;

/** Counters by key, with a limit for each and one for the number of keys. Not thread-safe. */
final class BoundedCounters<K> {
    private final int maxPerKey;
    private final int maxKeys;
    private final Map<K, Integer> counts = new HashMap<>();

    BoundedCounters(int maxPerKey, int maxKeys) {
        this.maxPerKey = maxPerKey;
        this.maxKeys = maxKeys;
    }

    /** Increments a key's counter; returns false if that would exceed either limit. */
    boolean tryAcquire(K key) {
        int count = counts.getOrDefault(key, 0);
        if (count == maxPerKey || (count == 0 && counts.size() == maxKeys)) {
            return false;
        }
        counts.put(key, count + 1);
        return true;
    }

    void release(K key) {
        counts.computeIfPresent(key, (_, count) -> count == 1 ? null : count - 1);
    }
}
