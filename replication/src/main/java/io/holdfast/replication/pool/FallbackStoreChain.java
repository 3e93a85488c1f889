package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.storage.client.PoolResponses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A chain of stores, each asked for the frames that those before it did not return. Ignores the pool map, since a chunk may be at a
 * fallback member or former owner. A failed store is skipped for a while, so that a restore does not wait for it on every chunk.
 * Thread-safe.
 */
public final class FallbackStoreChain implements FrameRepairer.RemoteStore {
    private static final long MIN_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A failed store is skipped for this multiple of the time that it kept its caller waiting. */
    private static final int BACKOFF_FACTOR = 10;

    private final Supplier<Map<String, FrameRepairer.RemoteStore>> stores;
    private final LongSupplier nanoClock;
    private final Map<String, Failure> failures = new ConcurrentHashMap<>();

    private record Failure(long retryAtNanos, IOException cause) {}

    /** @param stores supplies the current stores by display name, in query order */
    public FallbackStoreChain(Supplier<Map<String, FrameRepairer.RemoteStore>> stores) {
        this(stores, System::nanoTime);
    }

    FallbackStoreChain(Supplier<Map<String, FrameRepairer.RemoteStore>> stores, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.stores = stores;
    }

    /** Wraps an exception of the sink, so that it is not counted as a failure of the store. */
    private static final class NotTaken extends UncheckedIOException {
        private static final long serialVersionUID = 1;

        NotTaken(IOException cause) {
            super(cause);
        }
    }

    /** @throws IOException if frames remain unread and a store has not answered */
    @Override
    public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        Set<ChunkId> remaining = new LinkedHashSet<>(ids);
        IOException failure = null;
        for (Map.Entry<String, FrameRepairer.RemoteStore> store : stores.get().entrySet()) {
            if (remaining.isEmpty()) {
                return;
            }
            Optional<IOException> failed = read(store.getKey(), store.getValue(), remaining, sink);
            failure = failed.orElse(failure);
        }
        if (failure != null && !remaining.isEmpty()) {
            throw new IOException(failure.getMessage(), failure);
        }
    }

    private Optional<IOException> read(
            String name, FrameRepairer.RemoteStore store, Set<ChunkId> remaining, FrameRepairer.Sink sink)
            throws IOException {
        long began = nanoClock.getAsLong();
        Failure before = failures.get(name);
        if (before != null && began - before.retryAtNanos() < 0) {
            return Optional.of(before.cause());
        }
        long[] lastResponseNanos = {began};
        try {
            store.read(List.copyOf(remaining), (FrameRepairer.SinkById) (id, frame) -> {
                try {
                    if (remaining.remove(id)) {
                        sink.accept(id, frame);
                    }
                } catch (IOException e) {
                    throw new NotTaken(e);
                }
                lastResponseNanos[0] = nanoClock.getAsLong();
            });
            failures.remove(name);
            return Optional.empty();
        } catch (NotTaken e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (IOException e) {
            long now = nanoClock.getAsLong();
            IOException cause = new IOException(name + ": " + e.getMessage(), e);
            failures.put(
                    name,
                    new Failure(
                            now
                                    + Math.max(
                                            MIN_BACKOFF_NANOS,
                                            BACKOFF_FACTOR
                                                    * Math.min(
                                                            now - lastResponseNanos[0],
                                                            PoolResponses.SHORT_GRACE.toNanos())),
                            cause));
            return Optional.of(cause);
        }
    }

    /** Returns the source for repairs: the other members while the store is pooled, then the other site. */
    static FrameRepairer.RemoteStore forRepair(
            Supplier<Map<String, FrameRepairer.RemoteStore>> members,
            FrameRepairer.RemoteStore otherSite,
            BooleanSupplier pooled) {
        FallbackStoreChain all = new FallbackStoreChain(() -> {
            Map<String, FrameRepairer.RemoteStore> stores = members.get();
            stores.put("the other site", otherSite);
            return stores;
        });
        return new FrameRepairer.RemoteStore() {
            @Override
            public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
                (pooled.getAsBoolean() ? all : otherSite).read(ids, sink);
            }

            @Override
            public List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
                return otherSite.tail(from);
            }
        };
    }
}
