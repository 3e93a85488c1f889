package io.holdfast.node.vaults;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.ReadPlanner;
import io.holdfast.chunk.StoreException;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.pool.FallbackStoreChain;
import io.holdfast.replication.ship.RemoteRepairSource;
import io.holdfast.replication.ship.ShipOptions;
import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The stores of this site as one source of frames: this node's own, and then the others, such as a pool's members. Thread-safe. */
public final class SiteStores {
    private SiteStores() {}

    /** @param ownEndpoint of this node's store, if it has one */
    public static FrameRepairer.RemoteStore of(
            Optional<ChunkStore> own,
            Optional<Endpoint> ownEndpoint,
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients) {
        return new FallbackStoreChain(() -> {
            Map<String, FrameRepairer.RemoteStore> stores = new LinkedHashMap<>();
            own.ifPresent(store -> stores.put("this node's store", (ids, sink) -> read(store, ids, sink)));
            StateQueries queries = stateStore.queries();
            queries.devices().stream()
                    .flatMap(device -> queries.currentAddress(device.storage()).stream())
                    .flatMap(storage -> PoolQueries.stores(queries.state(), storage).stream())
                    .filter(at -> !ownEndpoint.equals(Optional.of(at)))
                    .forEach(at -> stores.put(
                            "storage " + at,
                            (ids, sink) ->
                                    new RemoteRepairSource(rpcClients.store(at), ShipOptions.DEFAULT).read(ids, sink)));
            return stores;
        });
    }

    private static void read(ChunkStore store, List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        ReadPlanner planner = new ReadPlanner(store::planReads);
        for (int i = 0; i < ids.size(); i++) {
            planner.beforeRead(ids.subList(i, ids.size()));
            byte[] frame;
            try {
                frame = store.read(ids.get(i));
            } catch (StoreException.Missing | StoreException.Corrupt _) {
                continue;
            }
            sink.accept(ids.get(i), frame);
        }
    }
}
