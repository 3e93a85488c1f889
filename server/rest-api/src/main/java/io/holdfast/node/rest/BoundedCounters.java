package io.holdfast.node.rest;

import java.util.HashMap;
import java.util.Map;

/** Counters by key, with a limit for each and one for the number of keys. Not thread-safe. */
final class BoundedCounters<K> {
    private final int each;
    private final int holders;
    private final Map<K, Integer> held = new HashMap<>();

    BoundedCounters(int each, int holders) {
        this.each = each;
        this.holders = holders;
    }

    /** Increments a key's counter; returns false if that would exceed either limit. */
    boolean take(K who) {
        int has = held.getOrDefault(who, 0);
        if (has == each || (has == 0 && held.size() == holders)) {
            return false;
        }
        held.put(who, has + 1);
        return true;
    }

    void giveBack(K who) {
        held.computeIfPresent(who, (_, has) -> has == 1 ? null : has - 1);
    }
}
