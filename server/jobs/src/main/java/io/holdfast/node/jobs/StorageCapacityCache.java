package io.holdfast.node.jobs;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls storages for their {@link StorageCapacity} on demand. An unreachable one keeps its last value. Thread-safe. */
final class StorageCapacityCache {
    private static final Logger LOG = LoggerFactory.getLogger(StorageCapacityCache.class);
    private static final long LOOKUP_TIMEOUT_SECONDS = 2;

    private final NodeRpcClients rpcClients;
    private final Map<Endpoint, StorageCapacity> capacitiesByStorage = new ConcurrentHashMap<>();
    private final LoadingCache<Endpoint, CompletableFuture<?>> lookups =
            CacheBuilder.newBuilder().expireAfterWrite(Duration.ofSeconds(5)).build(CacheLoader.from(this::lookup));

    StorageCapacityCache(NodeRpcClients rpcClients) {
        this.rpcClients = rpcClients;
    }

    /** Blocks briefly for the first answer of a storage, and never for later ones. */
    StorageCapacity get(Endpoint storage) {
        CompletableFuture<?> lookup = lookups.getUnchecked(storage);
        if (!capacitiesByStorage.containsKey(storage)) {
            var _ = lookup.join();
        }
        return capacitiesByStorage.computeIfAbsent(storage, _ -> StorageCapacity.UNKNOWN);
    }

    private CompletableFuture<?> lookup(Endpoint storage) {
        Runnable ask = () -> {
            try {
                capacitiesByStorage.put(
                        storage, StorageCapacity.of(rpcClients.storage(storage).status()));
            } catch (RemoteException | RuntimeException e) {
                LOG.debug("Storage {} did not report its capacity: {}", storage, e.getMessage());
            }
        };
        return CompletableFuture.runAsync(ask, Thread::startVirtualThread)
                .completeOnTimeout(null, LOOKUP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
