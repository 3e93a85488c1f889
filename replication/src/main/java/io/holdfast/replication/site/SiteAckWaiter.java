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
    private final SiteAckTracker tracker;

    /** The pending futures, by log index and waiter id. */
    private final NavigableMap<Long, Map<Long, CompletableFuture<Long>>> waitersByIndex = new TreeMap<>();

    private long nextWaiterId;
    private boolean closed;

    /** All acknowledgements for the tracker must go through {@link #recordAck}. */
    public SiteAckWaiter(SiteAckTracker tracker) {
        this.tracker = tracker;
    }

    public SiteAckTracker tracker() {
        return tracker;
    }

    /** Records an acknowledgement, and completes the futures that it satisfies. See {@link SiteAckTracker#recordAck}. */
    public boolean recordAck(SiteAck ack, long leaderLastIndex) {
        List<CompletableFuture<Long>> ready = new ArrayList<>();
        boolean counts;
        long index;
        synchronized (this) {
            counts = tracker.recordAck(ack, leaderLastIndex);
            index = tracker.protectedIndex();
            Map<Long, Map<Long, CompletableFuture<Long>>> reached = waitersByIndex.headMap(index, true);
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
            long now = tracker.protectedIndex();
            if (now >= index) {
                future.complete(now);
            } else if (closed) {
                future.cancel(false);
            } else {
                long waiterId = nextWaiterId++;
                waitersByIndex.computeIfAbsent(index, i -> new HashMap<>()).put(waiterId, future);
                var _ = future.whenComplete((i, e) -> removeWaiter(index, waiterId));
            }
        }
        return future;
    }

    private synchronized void removeWaiter(long index, long waiterId) {
        Map<Long, CompletableFuture<Long>> others = waitersByIndex.get(index);
        if (others != null) {
            others.remove(waiterId);
            if (others.isEmpty()) {
                waitersByIndex.remove(index);
            }
        }
    }

    /** Returns the highest index up to which the other site has all entries; -1 for none. */
    public long protectedIndex() {
        return tracker.protectedIndex();
    }

    /** Cancels all pending futures. */
    @Override
    public void close() {
        List<CompletableFuture<Long>> all = new ArrayList<>();
        synchronized (this) {
            closed = true;
            waitersByIndex.values().forEach(w -> all.addAll(w.values()));
            waitersByIndex.clear();
        }
        all.forEach(f -> f.cancel(false));
    }
}
