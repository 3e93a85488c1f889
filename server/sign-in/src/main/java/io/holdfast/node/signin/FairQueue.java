package io.holdfast.node.signin;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Function;

/**
 * A hierarchical fair queue of nested parties: a path names one, from the widest to the narrowest. Among siblings, the least
 * recently served goes next, regardless of how many requests it has queued. Within a leaf the order is LIFO, since under overload
 * the oldest have already given up. Not thread-safe.
 */
final class FairQueue<T> {
    /** The number of parties whose last turn is remembered. */
    private static final int REMEMBERED = 4096;

    private final Party all = new Party("");
    private final Map<T, List<String>> paths = new HashMap<>();
    private final SequencedMap<String, Long> lastTurn = new LinkedHashMap<>();
    private long events;

    private final class Party {
        final String name;
        final Map<String, Party> within = new HashMap<>(2);
        final Deque<T> own = new ArrayDeque<>(1);
        int size;
        long newest;

        Party(String name) {
            this.name = name;
        }
    }

    int size() {
        return paths.size();
    }

    /** @param path the item's parties, widest first; a name must not occur at different depths in different paths */
    void add(T one, List<String> path) {
        paths.put(one, path);
        Party party = all;
        for (String name : path) {
            party = party.within.computeIfAbsent(name, Party::new);
            party.size++;
            party.newest = ++events;
        }
        party.own.add(one);
    }

    /** Removes and returns the next item to serve. The queue must not be empty. */
    T next() {
        T one =
                first(
                        Comparator.<Party>comparingLong(p -> lastTurn.getOrDefault(p.name, 0L))
                                .thenComparingLong(p -> -p.newest),
                        Deque::removeLast);
        for (String name : remove(one)) {
            lastTurn.putLast(name, ++events);
            if (lastTurn.size() > REMEMBERED) {
                lastTurn.pollFirstEntry();
            }
        }
        return one;
    }

    /** Forgets the last turn of the parties on a path, so that it does not lower their priority. */
    void forgive(List<String> path) {
        path.forEach(lastTurn::remove);
    }

    /** Removes and returns the oldest item of the largest party. The queue must not be empty. */
    T ofLargest() {
        T one =
                first(
                        Comparator.<Party>comparingInt(p -> -p.size)
                                .thenComparingLong(p -> p.newest),
                        Deque::removeFirst);
        var _ = remove(one);
        return one;
    }

    private T first(Comparator<Party> order, Function<Deque<T>, T> take) {
        Party party = all;
        while (party.own.isEmpty()) {
            party = Collections.min(party.within.values(), order);
        }
        return take.apply(party.own);
    }

    private List<String> remove(T one) {
        List<String> path = Objects.requireNonNull(paths.remove(one));
        Party wider = all;
        for (String name : path) {
            Party party = within(wider, name);
            if (--party.size == 0) {
                wider.within.remove(name);
            }
            wider = party;
        }
        return path;
    }

    private Party within(Party wider, String name) {
        return Objects.requireNonNull(wider.within.get(name));
    }
}
