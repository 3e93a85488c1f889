package io.holdfast.node.stores;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.pool.PoolRebuildRules;
import io.holdfast.replication.pool.PoolSyncStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Resource;
import io.holdfast.storage.grid.GridEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the pools with their devices' configuration, one step in each round. It never edits a device: an evicted member stays
 * named there, and is recorded with its pool. Runs on the active leader, and is stateless.
 */
public record PoolReconciler(
        RaftClusterStateStore stateStore, PoolMap.Placer placer, Census census, Absences absences) {
    private static final Logger LOG = LoggerFactory.getLogger(PoolReconciler.class);

    /** Queries the rebalancing status of a pool's members. */
    public interface Census {
        /** Returns the status of each reachable member, by node. Blocks. */
        Map<String, PoolSyncStatus> query(PoolResource pool) throws IOException;
    }

    /** Finds a pool's absent members. */
    public interface Absences {
        /** Returns the absences to record among the device's configured members. Blocks. */
        List<AbsentMember> find(
                StateQueries queries, DeviceResource device, PoolResource pool, List<PoolMap.Member> configured)
                throws IOException, InterruptedException;
    }

    /**
     * Creates a reconciler that queries the members' grid, and places chunks with Ignite's affinity function (loaded on first
     * use).
     */
    public static PoolReconciler usingGrid(
            RaftClusterStateStore stateStore, NodeRpcClients rpcClients, Absences absences) {
        return new PoolReconciler(
                stateStore,
                PoolReconciler::place,
                // Any member can be queried, because no step is taken unless all respond.
                pool -> rpcClients
                        .poolMember(pool.goal().members().getFirst().endpoint())
                        .census(),
                absences);
    }

    private static List<Integer> place(List<String> nodes) {
        try {
            return GridEngine.load().placer().owners(nodes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void runOnce() {
        StateQueries queries = stateStore.queries();
        for (DeviceResource device : queries.devices()) {
            try {
                for (var entry : PoolQueries.configuredMembers(queries, device).entrySet()) {
                    updateGoal(queries, device, entry.getKey(), entry.getValue());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            } catch (IOException | ApiException e) {
                LOG.debug("The pool of device {} is unchanged: {}", device.name(), e.getMessage());
            } catch (UncheckedIOException e) {
                LOG.warn("The pool of device {} cannot change: {}", device.name(), e.getMessage());
            }
        }
        ClusterState state = stateStore.state();
        for (PoolResource pool : PoolQueries.all(state)) {
            try {
                if (!pool.state().equals("steady")) {
                    writeIfChanged(
                            state,
                            pool,
                            PoolSyncStatus.next(pool, census.query(pool)),
                            PoolQueries.absentMembers(state, pool));
                }
            } catch (IOException | ApiException e) {
                LOG.info("The pool at {} continues later: {}", pool.storage(), e.getMessage());
            }
        }
    }

    private void updateGoal(StateQueries queries, DeviceResource device, Endpoint name, List<PoolMap.Member> configured)
            throws IOException, InterruptedException {
        PoolResource pool = PoolQueries.poolAt(queries.state(), name)
                .orElseGet(() -> PoolResource.of(new PoolMap.Member(NodeRpcClients.nodeAt(queries.mbr(), name), name)));
        List<AbsentMember> absent = absences.find(queries, device, pool, configured);
        writeIfChanged(
                queries.state(),
                pool,
                pool.wish(PoolRebuildRules.targetMembers(pool, configured, absent), placer),
                absent);
    }

    /** Stores a changed pool, provided that its resource still has the version in {@code state}. */
    private void writeIfChanged(ClusterState state, PoolResource before, PoolResource next, List<AbsentMember> absent) {
        if (next.equals(before) && absent.equals(PoolQueries.absentMembers(state, before))) {
            return;
        }
        Optional<VersionedResource> old =
                state.resource(Resource.Type.POOL, next.storage().toString());
        stateStore.submit(new StateCommand.PutResource(
                AbsentMember.addTo(
                        next.toResource(old.map(one -> one.resource().id()).orElseGet(UUID::randomUUID)), absent),
                old.map(VersionedResource::version).orElse(StateCommand.MUST_NOT_EXIST)));
        LOG.info(
                "The pool at {} is {}, with {} as its goal{}",
                next.storage(),
                next.state(),
                next.goal(),
                absent.stream()
                        .map(one -> "; %s is absent, %s"
                                .formatted(one.node(), one.state().word()))
                        .collect(Collectors.joining()));
    }
}
