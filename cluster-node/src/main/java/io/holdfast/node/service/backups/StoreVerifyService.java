package io.holdfast.node.service.backups;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.VerificationView;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Store;
import io.holdfast.node.stores.StoreRepairService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcService;
import io.holdfast.storage.service.PoolTaskClient;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Verifies the stores of both sites at an operator's request. Stateless: each store tracks its progress by run id, so a new leader
 * can continue polling.
 */
public record StoreVerifyService(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {

    /** Verifies all stores in full. */
    VerificationView verify(Requests.Verify request) {
        return verifyStores(request, StoreGcClients.stores(stateStore.queries()), List.of());
    }

    /** Verifies one backup in every store that should have it. */
    VerificationView verify(Requests.Verify request, CatalogRow row) {
        StateQueries queries = stateStore.queries();
        Set<Endpoint> at = new HashSet<>();
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            if (shouldHave(queries.state(), row, site)) {
                queries.storageAt(row.record(), site).ifPresent(at::add);
            }
        }
        List<Store> stores = StoreGcClients.stores(queries).stream()
                .filter(s -> at.contains(s.name()))
                .filter(s -> !PoolQueries.isLeaving(queries.state(), s.endpoint()))
                .toList();
        return verifyStores(request, stores, List.of(row.header()));
    }

    /** Until a piece is protected, only the site that made it need have it. */
    private static boolean shouldHave(ClusterState state, CatalogRow row, Site site) {
        boolean expired =
                state.expiries().stream().anyMatch(e -> e.header().equals(row.header()) && e.isExpiredAt(site));
        Optional<JobRecord> unprotected = state.jobs().stream()
                .filter(j -> j.pieceHeader().equals(Optional.of(row.header())))
                .filter(JobRecord::isUnprotectedPiece)
                .findFirst();
        return !expired && unprotected.map(j -> j.epoch().site() == site).orElse(true);
    }

    private VerificationView verifyStores(Requests.Verify request, List<Store> stores, List<ChunkId> ids) {
        List<VerificationView.Store> views = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<VerificationView.Store>> answers = new ArrayList<>();
            Map<Endpoint, Future<PoolTaskClient>> tasks = new HashMap<>();
            for (Store store : stores) {
                List<Endpoint> pool = endpoints(stores, store.name());
                Callable<PoolTaskClient> begin =
                        () -> rpcClients.poolTask(pool).verify(request.run(), ids, request.heal());
                var task = tasks.computeIfAbsent(store.name(), _ -> threads.submit(begin));
                answers.add(threads.submit(() -> verifyStore(request, store, ids, task.get())));
            }
            for (Future<VerificationView.Store> answer : answers) {
                views.add(answer.get());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking the stores failed", e);
        }
        return new VerificationView(views);
    }

    private static List<Endpoint> endpoints(List<Store> stores, Endpoint name) {
        return stores.stream()
                .filter(s -> s.name().equals(name))
                .map(Store::endpoint)
                .toList();
    }

    /** @param task the verification task of the store's pool */
    private VerificationView.Store verifyStore(
            Requests.Verify request, Store store, List<ChunkId> ids, PoolTaskClient task) {
        String site = store.site().word();
        String endpoint = store.endpoint().toString();
        try {
            Optional<StoreVerifier.Progress> inGrid = task.verifyProgress(store.endpoint());
            StoreVerifier.Progress now = inGrid.isPresent()
                    ? inGrid.get()
                    : rpcClients.gcClient(store.endpoint()).verify(request.run(), ids, request.heal());
            VerificationView.Store result = new VerificationView.Store(
                    site,
                    endpoint,
                    now.ended(),
                    now.frames(),
                    now.bytes(),
                    now.allBytes(),
                    now.found(),
                    now.left(),
                    pieces(now.pieces()),
                    now.problem().isEmpty() ? null : now.problem());
            return ids.isEmpty() && result.whole() ? withMissing(result, countMissing(store)) : result;
        } catch (RemoteException e) {
            return new VerificationView.Store(
                    site, endpoint, false, 0, 0, 0, 0, 0, List.of(), String.valueOf(e.getMessage()));
        }
    }

    /**
     * Counts the backups that a store lacks according to the leader's state. The store's own check uses its node's state, which
     * lags after a restart.
     */
    private int countMissing(Store store) throws RemoteException {
        List<ChunkId> proven =
                StoreRepairService.protectedPieces(stateStore.state(), store.endpoint(), store.site()).stream()
                        .flatMap(Set::stream)
                        .limit(GcService.MAX_IDS)
                        .toList();
        BitSet held = WireCodec.bits(
                rpcClients.gcClient(store.endpoint()).status(proven).getHeld());
        return proven.size() - held.cardinality();
    }

    /** Marks the result as unfinished if backups are missing: they may still be in transit, so the caller polls again. */
    static VerificationView.Store withMissing(VerificationView.Store result, int pieces) {
        if (pieces == 0) {
            return result;
        }
        return new VerificationView.Store(
                result.site(),
                result.endpoint(),
                false,
                result.chunks(),
                result.bytes(),
                result.allBytes(),
                result.found(),
                result.left(),
                result.pieces(),
                "lacks " + pieces + " of the backups that it should have");
    }

    private List<VerificationView.Piece> pieces(List<ChunkId> headers) {
        return headers.isEmpty() ? List.of() : describeBackups(stateStore.queries(), headers);
    }

    /**
     * Maps headers to backups and clients. A completed job takes precedence over one that ended early, whose header is only its
     * agent's claim.
     */
    static List<VerificationView.Piece> describeBackups(StateQueries queries, List<ChunkId> headers) {
        Map<ChunkId, VerificationView.Piece> known = new HashMap<>();
        for (JobRecord job : queries.state().jobs()) {
            job.pieceHeader()
                    .ifPresent(id -> known.merge(
                            id, piece(queries, job), (before, now) -> job.row().isPresent() ? now : before));
        }
        return headers.stream().filter(known::containsKey).map(known::get).toList();
    }

    private static VerificationView.Piece piece(StateQueries queries, JobRecord job) {
        UUID piece = job.row().map(r -> r.piece()).orElse(job.id());
        return new VerificationView.Piece(piece, queries.clientName(job.client()));
    }
}
