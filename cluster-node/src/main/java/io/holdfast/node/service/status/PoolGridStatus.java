package io.holdfast.node.service.status;

import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.replication.pool.PoolTopology;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The status of the pools' grids: their members and running tasks.
 *
 * @param reports each member's report by endpoint; empty if the member does not respond
 */
record PoolGridStatus(List<PoolResource> pools, Map<Endpoint, CompletableFuture<Optional<StandingReply>>> reports) {
    private static final int MAX_TASKS = 8;

    /** Queries all members in parallel without blocking. */
    static PoolGridStatus query(ClusterState state, NodeRpcClients rpcClients, Duration timeout, Executor executor) {
        List<PoolResource> pools = PoolQueries.withGrid(PoolQueries.all(state));
        Map<Endpoint, CompletableFuture<Optional<StandingReply>>> reports = new HashMap<>();
        pools.stream()
                .flatMap(pool -> pool.members().stream())
                .map(PoolMap.Member::endpoint)
                .forEach(at -> reports.put(
                        at, CompletableFuture.supplyAsync(() -> report(rpcClients, at, timeout), executor)));
        return new PoolGridStatus(pools, reports);
    }

    private static Optional<StandingReply> report(NodeRpcClients rpcClients, Endpoint at, Duration timeout) {
        try {
            return Optional.of(rpcClients.poolMember(at).report(timeout));
        } catch (RemoteException e) {
            return Optional.empty();
        }
    }

    private Optional<StandingReply> reportOf(PoolMap.Member member) {
        return Optional.ofNullable(reports.get(member.endpoint())).flatMap(CompletableFuture::join);
    }

    private static Optional<PoolMap.Member> member(PoolResource pool, StatusView.Store store) {
        return pool.members().stream()
                .filter(member -> member.endpoint().toString().equals(store.endpoint()))
                .findFirst();
    }

    /** Adds grid membership and tasks to a store's status. Blocks until its pool's reports have arrived. */
    StatusView.Store withGridStatus(StatusView.Store store) {
        for (PoolResource pool : pools) {
            Optional<PoolMap.Member> member = member(pool, store);
            if (member.isPresent()) {
                List<StandingReply> all = pool.members().stream()
                        .flatMap(one -> reportOf(one).stream())
                        .toList();
                return store.inPool(
                        PoolTopology.mainGrid(all).contains(member.get().node()),
                        reportOf(member.get()).map(PoolGridStatus::tasks).orElse(null));
            }
        }
        return store;
    }

    private static List<StatusView.Task> tasks(StandingReply report) {
        return report.getGrid().getTasksList().stream()
                .filter(task -> task.getKind().matches("[a-z]{1,20}"))
                .limit(MAX_TASKS)
                .map(task -> new StatusView.Task(task.getKind(), task.getDone(), task.getTotal()))
                .toList();
    }

    /** Returns a note for each reachable member that is outside its pool's grid. */
    static List<String> notes(List<PoolResource> pools, List<StatusView.Store> stores) {
        List<String> notes = new ArrayList<>();
        for (StatusView.Store store : stores) {
            if (!store.reachable() || !Boolean.FALSE.equals(store.inGrid())) {
                continue;
            }
            pools.stream()
                    .flatMap(pool -> member(pool, store).stream())
                    .forEach(member -> notes.add(
                            "Storage %s is not in its pool's grid, and looks after its own store. If that lasts, open ports %d and %d between the members, and see its log"
                                    .formatted(member.node(), ComputeGrid.PORT, ComputeGrid.PORT + 1)));
        }
        return notes;
    }
}
