package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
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
    private static final long LEAST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A failed store is skipped for this multiple of the time that it kept its caller waiting. */
    private static final int PAUSES = 10;

    private final Supplier<Map<String, FrameRepairer.RemoteStore>> stores;
    private final LongSupplier nanos;
    private final Map<String, Failure> failures = new ConcurrentHashMap<>();

    private record Failure(long until, IOException why) {}

    /** @param stores supplies the current stores by display name, in query order */
    public FallbackStoreChain(Supplier<Map<String, FrameRepairer.RemoteStore>> stores) {
        this(stores, System::nanoTime);
    }

    FallbackStoreChain(
            Supplier<Map<String, FrameRepairer.RemoteStore>> stores, LongSupplier nanos) {
        this.nanos = nanos;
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
        Set<ChunkId> left = new LinkedHashSet<>(ids);
        IOException failure = null;
        for (Map.Entry<String, FrameRepairer.RemoteStore> store : stores.get().entrySet()) {
            if (left.isEmpty()) {
                return;
            }
            Optional<IOException> failed = read(store.getKey(), store.getValue(), left, sink);
            failure = failed.orElse(failure);
        }
        if (failure != null && !left.isEmpty()) {
            throw new IOException(failure.getMessage(), failure);
        }
    }

    private Optional<IOException> read(
            String name,
            FrameRepairer.RemoteStore store,
            Set<ChunkId> left,
            FrameRepairer.Sink sink)
            throws IOException {
        long began = nanos.getAsLong();
        Failure before = failures.get(name);
        if (before != null && began - before.until() < 0) {
            return Optional.of(before.why());
        }
        long[] heard = {began};
        try {
            store.read(
                    List.copyOf(left),
                    frame -> {
                        try {
                            if (left.remove(Frame.id(frame))) {
                                sink.accept(frame);
                            }
                        } catch (IOException e) {
                            throw new NotTaken(e);
                        }
                        heard[0] = nanos.getAsLong();
                    });
            failures.remove(name);
            return Optional.empty();
        } catch (NotTaken e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (IOException e) {
            long now = nanos.getAsLong();
            IOException why = new IOException(name + ": " + e.getMessage(), e);
            failures.put(
                    name,
                    new Failure(
                            now
                                    + Math.max(
                                            LEAST_PAUSE_NANOS,
                                            PAUSES
                                                    * Math.min(
                                                            now - heard[0],
                                                            PoolResponses.PROMPT.toNanos())),
                            why));
            return Optional.of(why);
        }
    }

    /** Returns the source for repairs: the other members while the store is pooled, then the other site. */
    static FrameRepairer.RemoteStore forMending(
            Supplier<Map<String, FrameRepairer.RemoteStore>> members,
            FrameRepairer.RemoteStore far,
            BooleanSupplier pooled) {
        FallbackStoreChain all =
                new FallbackStoreChain(() -> {
                    Map<String, FrameRepairer.RemoteStore> stores = members.get();
                    stores.put("the other site", far);
                    return stores;
                });
        return new FrameRepairer.RemoteStore() {
            @Override
            public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
                (pooled.getAsBoolean() ? all : far).read(ids, sink);
            }

            @Override
            public List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
                return far.tail(from);
            }
        };
    }
}
