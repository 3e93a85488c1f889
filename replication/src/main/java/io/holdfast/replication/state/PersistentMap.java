package io.holdfast.replication.state;

import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * An immutable sorted map whose {@link #with} and {@link #without} share all but O(log n) nodes with
 * the original: PCollections' {@link TreePMap}, without the mutators of {@link Map} that throw. A reader can therefore keep a state while newer ones are built.
 *
 * @param <K> keys, sorted by their natural order
 * @param <V> values
 */
public final class PersistentMap<K extends Comparable<? super K>, V> implements Iterable<Map.Entry<K, V>> {
    private final TreePMap<K, V> map;
    private volatile @Nullable StateList<V> cachedList;

    private PersistentMap(TreePMap<K, V> map) {
        this.map = map;
    }

    public static <K extends Comparable<? super K>, V> PersistentMap<K, V> empty() {
        return new PersistentMap<>(TreePMap.<K, V>empty());
    }

    /** Copies a map in O(n). */
    public static <K extends Comparable<? super K>, V> PersistentMap<K, V> copyOf(SortedMap<K, V> sorted) {
        if (sorted.comparator() != null) {
            throw new IllegalArgumentException("the map is not in the natural order of its keys");
        }
        return new PersistentMap<>(TreePMap.fromSortedMap(sorted));
    }

    public int size() {
        return map.size();
    }

    public boolean isEmpty() {
        return map.isEmpty();
    }

    public Optional<V> get(K key) {
        return Optional.ofNullable(map.get(key));
    }

    public boolean containsKey(K key) {
        return map.containsKey(key);
    }

    /** This map with one entry put or replaced. */
    public PersistentMap<K, V> with(K key, V value) {
        return new PersistentMap<>(map.plus(key, value));
    }

    /** Returns a copy without the key, or this map if the key is absent. */
    public PersistentMap<K, V> without(K key) {
        return containsKey(key) ? new PersistentMap<>(map.minus(key)) : this;
    }

    /** The values, by ascending key. */
    public Stream<V> values() {
        return map.values().stream();
    }

    /** The values as a list, built on first use. */
    public StateList<V> valueList() {
        StateList<V> known = cachedList;
        if (known == null) {
            known = new StateList<>(map.values());
            cachedList = known;
        }
        return known;
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
        return map.entrySet().iterator();
    }

    /** The entries from a key on, that key included, ascending. */
    public Iterator<Map.Entry<K, V>> iteratorFrom(K first) {
        return map.tailMap(first).entrySet().iterator();
    }
}
