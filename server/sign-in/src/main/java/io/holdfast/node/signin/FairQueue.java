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
    private static final int MAX_TRACKED_PARTIES = 4096;

    private final Party root = new Party("");
    private final Map<T, List<String>> pathsByItem = new HashMap<>();
    private final SequencedMap<String, Long> lastTurnByParty = new LinkedHashMap<>();
    private long sequence;

    private final class Party {
        final String name;
        final Map<String, Party> children = new HashMap<>(2);
        final Deque<T> items = new ArrayDeque<>(1);
        int size;
        long lastAddSequence;

        Party(String name) {
            this.name = name;
        }
    }

    int size() {
        return pathsByItem.size();
    }

    /** @param path the item's parties, widest first; a name must not occur at different depths in different paths */
    void add(T item, List<String> path) {
        pathsByItem.put(item, path);
        Party party = root;
        for (String name : path) {
            party = party.children.computeIfAbsent(name, Party::new);
            party.size++;
            party.lastAddSequence = ++sequence;
        }
        party.items.add(item);
    }

    /** Removes and returns the next item to serve. The queue must not be empty. */
    T removeNext() {
        T item = takeFromFirstParty(
                Comparator.<Party>comparingLong(p -> lastTurnByParty.getOrDefault(p.name, 0L))
                        .thenComparingLong(p -> -p.lastAddSequence),
                Deque::removeLast);
        for (String name : remove(item)) {
            lastTurnByParty.putLast(name, ++sequence);
            if (lastTurnByParty.size() > MAX_TRACKED_PARTIES) {
                lastTurnByParty.pollFirstEntry();
            }
        }
        return item;
    }

    /** Forgets the last turn of the parties on a path, so that it does not lower their priority. */
    void forgetLastTurn(List<String> path) {
        path.forEach(lastTurnByParty::remove);
    }

    /** Removes and returns the oldest item of the largest party. The queue must not be empty. */
    T evictFromLargest() {
        T item = takeFromFirstParty(
                Comparator.<Party>comparingInt(p -> -p.size).thenComparingLong(p -> p.lastAddSequence),
                Deque::removeFirst);
        var _ = remove(item);
        return item;
    }

    private T takeFromFirstParty(Comparator<Party> order, Function<Deque<T>, T> take) {
        Party party = root;
        while (party.items.isEmpty()) {
            party = Collections.min(party.children.values(), order);
        }
        return take.apply(party.items);
    }

    private List<String> remove(T item) {
        List<String> path = Objects.requireNonNull(pathsByItem.remove(item));
        Party parent = root;
        for (String name : path) {
            Party party = child(parent, name);
            if (--party.size == 0) {
                parent.children.remove(name);
            }
            parent = party;
        }
        return path;
    }

    private Party child(Party parent, String name) {
        return Objects.requireNonNull(parent.children.get(name));
    }
}
