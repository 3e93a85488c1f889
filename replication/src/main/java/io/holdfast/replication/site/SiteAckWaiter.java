package io.holdfast.replication.site;

import io.holdfast.modeswitch.SiteAck;
import io.holdfast.modeswitch.SiteAckTracker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Lets callers wait until a {@link SiteAckTracker} considers their entries protected. The leader creates one per epoch and closes
 * it on losing leadership. Thread-safe.
 */
public final class SiteAckWaiter implements AutoCloseable {
    private final SiteAckTracker book;

    /** The pending futures, by log index and waiter id. */
    private final NavigableMap<Long, Map<Long, CompletableFuture<Long>>> waiting = new TreeMap<>();

    private long tickets;
    private boolean closed;

    /** All acknowledgements for the tracker must go through {@link #recordAck}. */
    public SiteAckWaiter(SiteAckTracker book) {
        this.book = book;
    }

    public SiteAckTracker book() {
        return book;
    }

    /** Records an acknowledgement, and completes the futures that it satisfies. See {@link SiteAckTracker#recordAck}. */
    public boolean enter(SiteAck ack, long leaderLastIndex) {
        List<CompletableFuture<Long>> ready = new ArrayList<>();
        boolean counts;
        long index;
        synchronized (this) {
            counts = book.enter(ack, leaderLastIndex);
            index = book.protectedIndex();
            Map<Long, Map<Long, CompletableFuture<Long>>> reached = waiting.headMap(index, true);
            reached.values().forEach(w -> ready.addAll(w.values()));
            reached.clear();
        }
        ready.forEach(f -> f.complete(index));
        return counts;
    }

    /**
     * Completes with the protected index once it has reached {@code index}; is cancelled when this waiter closes. Bound it with {@code orTimeout}; a completed future is forgotten.
     */
    public CompletableFuture<Long> whenProtected(long index) {
        CompletableFuture<Long> future = new CompletableFuture<>();
        synchronized (this) {
            long now = book.protectedIndex();
            if (now >= index) {
                future.complete(now);
            } else if (closed) {
                future.cancel(false);
            } else {
                long ticket = tickets++;
                waiting.computeIfAbsent(index, i -> new HashMap<>()).put(ticket, future);
                var _ = future.whenComplete((i, e) -> forget(index, ticket));
            }
        }
        return future;
    }

    private synchronized void forget(long index, long ticket) {
        Map<Long, CompletableFuture<Long>> others = waiting.get(index);
        if (others != null) {
            others.remove(ticket);
            if (others.isEmpty()) {
                waiting.remove(index);
            }
        }
    }

    /** Returns the highest index up to which the other site has all entries; -1 for none. */
    public long protectedIndex() {
        return book.protectedIndex();
    }

    /** Cancels all pending futures. */
    @Override
    public void close() {
        List<CompletableFuture<Long>> all = new ArrayList<>();
        synchronized (this) {
            closed = true;
            waiting.values().forEach(w -> all.addAll(w.values()));
            waiting.clear();
        }
        all.forEach(f -> f.cancel(false));
    }
}
