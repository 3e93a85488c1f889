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
 * the original: PCollections' {@link TreePMap}, without the mutators of {@link Map} that throw. So a reader keeps a state for as long as it likes
 * while the next ones are made.
 *
 * @param <K> keys, sorted by their natural order
 * @param <V> values
 */
public final class PersistentMap<K extends Comparable<? super K>, V>
        implements Iterable<Map.Entry<K, V>> {
    private final TreePMap<K, V> map;
    private volatile @Nullable StateList<V> listed;

    private PersistentMap(TreePMap<K, V> map) {
        this.map = map;
    }

    /** The map without entries. */
    public static <K extends Comparable<? super K>, V> PersistentMap<K, V> empty() {
        return new PersistentMap<>(TreePMap.<K, V>empty());
    }

    /** Copies a map in O(n). */
    public static <K extends Comparable<? super K>, V> PersistentMap<K, V> copyOf(
            SortedMap<K, V> sorted) {
        if (sorted.comparator() != null) {
            throw new IllegalArgumentException("the map is not in the natural order of its keys");
        }
        return new PersistentMap<>(TreePMap.fromSortedMap(sorted));
    }

    /** How many entries there are. */
    public int size() {
        return map.size();
    }

    /** Whether there is none. */
    public boolean isEmpty() {
        return map.isEmpty();
    }

    /** The value of a key. */
    public Optional<V> get(K key) {
        return Optional.ofNullable(map.get(key));
    }

    /** Whether there is a value for a key. */
    public boolean containsKey(K key) {
        return map.containsKey(key);
    }

    /** This map with one entry put or replaced. */
    public PersistentMap<K, V> with(K key, V value) {
        return new PersistentMap<>(map.plus(key, value));
    }

    /** This map without a key; the same map when it has none. */
    public PersistentMap<K, V> without(K key) {
        return containsKey(key) ? new PersistentMap<>(map.minus(key)) : this;
    }

    /** The values, by ascending key. */
    public Stream<V> values() {
        return map.values().stream();
    }

    /** The values as a list, built on first use. */
    public StateList<V> list() {
        StateList<V> known = listed;
        if (known == null) {
            known = new StateList<>(map.values());
            listed = known;
        }
        return known;
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
        return map.entrySet().iterator();
    }

    /** The entries from a key on, that key included, ascending. */
    public Iterator<Map.Entry<K, V>> from(K first) {
        return map.tailMap(first).entrySet().iterator();
    }
}
