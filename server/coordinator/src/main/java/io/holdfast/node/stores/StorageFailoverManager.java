package io.holdfast.node.stores;

import com.google.common.collect.Lists;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.pool.PoolSyncStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.FailedOverStorage;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.PoolResponses;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.storage.client.StoreStatus;
import io.holdfast.transport.wire.RemoteException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Handles the loss of a storage whose site is up: its jobs use the other site's store, at the same logical identifiers. Data is
 * replicated back automatically once a store responds at the old address, which takes over again when it is complete. Runs on the
 * active leader.
 */
public record StorageFailoverManager(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
    private static final int BATCH_SIZE = 4_096;
    private static final UUID QUERY_JOB_ID = new UUID(0, 0);

    public List<StorageView> list() {
        StateQueries queries = stateStore.queries();
        return queries.devices().stream().map(d -> view(queries, d, true)).toList();
    }

    /** Whether a piece was lost with its storage. */
    public static boolean isLost(ClusterState state, ChunkId header) {
        Set<UUID> lost = state.lostPieces();
        return lost.stream()
                        .flatMap(id -> state.job(id).stream())
                        .anyMatch(j -> j.pieceHeader().equals(Optional.of(header)))
                || !lost.isEmpty()
                        && state.expiries().stream()
                                .filter(e -> e.header().equals(header))
                                .anyMatch(e -> e.job().filter(lost::contains).isPresent());
    }

    // Failover

    public StorageView failover(Requests.StorageMove request) {
        StateQueries queries = stateStore.queries();
        DeviceResource device = findDevice(queries, request.device());
        Site active = queries.activeSite();
        if (failoverOf(queries, device).filter(FailedOverStorage::isActive).isPresent()) {
            return view(queries, device, false);
        }
        Endpoint other = queries.addressAt(device.storage(), active.peer())
                .orElseThrow(() -> refusal(
                        "Storage %s has no counterpart at site %s"
                                .formatted(device.storage(), active.peer().word()),
                        "Add a row with: holdfast replication add --help"));
        StorageView before = view(queries, device, false);
        if (before.other() == null || !before.other().reachable()) {
            throw refusal(
                    "The store at " + other + " does not answer: nothing could be stored there",
                    "Start it first; see: holdfast storage list");
        }
        if (before.home().reachable() && !request.force()) {
            throw refusal(
                    "The store at " + before.home().endpoint() + " answers",
                    "Repeat with --force when you know that its disk is lost");
        }
        stateStore.submit(new StateCommand.StorageFailover(
                device.storage(),
                active.peer(),
                lostJobs(queries, device, other),
                operator(request),
                Optional.ofNullable(request.reason()).orElse("")));
        return view(stateStore.queries(), device, false);
    }

    /**
     * Returns, by job, the pieces that are lost with a storage of the active site unless the other store has them: unprotected
     * pieces, and those that only the active site keeps.
     *
     * @param locator returns where a piece was stored
     */
    static Map<UUID, ChunkId> piecesAtRisk(
            ClusterState state, DeviceResource device, Function<ExpiredPiece, Optional<String>> locator) {
        Map<UUID, ChunkId> atRisk = new LinkedHashMap<>();
        state.unprotectedPieces().stream()
                .filter(j -> isAt(j.row().orElseThrow().location(), device))
                .forEach(j -> atRisk.put(j.id(), j.pieceHeader().orElseThrow()));
        state.expiries().stream()
                .filter(e ->
                        e.soleKeepingSite().equals(Optional.of(state.epoch().site())))
                .filter(e -> locator.apply(e).filter(at -> isAt(at, device)).isPresent())
                .forEach(e -> e.job().ifPresent(id -> atRisk.put(id, e.header())));
        return atRisk;
    }

    /** Returns a lookup of where an expired piece was stored. Queries the catalogs if a job has been dropped. */
    private Function<ExpiredPiece, Optional<String>> pieceLocator(StateQueries queries) {
        ClusterState state = queries.state();
        boolean forgotten = state.expiries().stream()
                .filter(e -> !e.isExpiredEverywhere())
                .anyMatch(e -> e.job().flatMap(state::job).isEmpty());
        Map<UUID, String> locations = new HashMap<>();
        if (forgotten) {
            catalogRows(queries)
                    .forEach(row -> locations.put(row.piece(), row.record().location()));
        }
        return e -> e.job()
                .flatMap(state::job)
                .flatMap(JobRecord::row)
                .map(CatalogRecord::location)
                .or(() -> Optional.ofNullable(locations.get(e.piece())));
    }

    /** Returns the jobs of {@link #piecesAtRisk} whose pieces the other store lacks. */
    private List<UUID> lostJobs(StateQueries queries, DeviceResource device, Endpoint other) {
        return filterByPresence(piecesAtRisk(queries.state(), device, pieceLocator(queries)), other, false);
    }

    /** Returns the jobs whose frames a store has or, if {@code present} is false, lacks. */
    private List<UUID> filterByPresence(Map<UUID, ChunkId> frames, Endpoint store, boolean present) {
        Set<ChunkId> missing = missingFrames(store, List.copyOf(frames.values()));
        return frames.entrySet().stream()
                .filter(e -> missing.contains(e.getValue()) != present)
                .map(Map.Entry::getKey)
                .toList();
    }

    // Failback

    public StorageView failback(Requests.StorageMove request) {
        StateQueries queries = stateStore.queries();
        DeviceResource device = findDevice(queries, request.device());
        Optional<FailedOverStorage> move = failoverOf(queries, device).filter(FailedOverStorage::isActive);
        if (move.isEmpty()) {
            return view(queries, device, false);
        }
        StorageView now = view(queries, device, true);
        if (!now.home().reachable()) {
            throw refusal(
                    "The store at " + now.home().endpoint() + " does not answer",
                    "Give its node a working disk and start it again");
        }
        if (now.piecesMissing() != 0) {
            requireAwaitedPieces(queries, device, homeSite(queries, move));
        }
        Endpoint home =
                queries.addressAt(device.storage(), homeSite(queries, move)).orElseThrow();
        PoolQueries.poolAt(queries.state(), home).ifPresent(this::requirePoolInSync);
        List<JobRecord> running = queries.state().openJobs().stream()
                .filter(job -> uses(job, device))
                .toList();
        if (!running.isEmpty()) {
            throw refusal(
                    "Job %s of client %s uses the store of site %s"
                            .formatted(
                                    running.getFirst().id(),
                                    queries.clientName(running.getFirst().client()),
                                    now.servedAt()),
                    "Wait until it has ended, or cancel it; see: holdfast jobs");
        }
        stateStore.submit(new StateCommand.StorageFailback(
                device.storage(), recoveredJobs(queries, move.get(), home), operator(request)));
        return view(stateStore.queries(), device, true);
    }

    /** Checked separately, because a member that has a PIECE frame may still lack its share of the chunks. */
    private void requirePoolInSync(PoolResource pool) {
        if (pool.members().size() == 1) {
            return;
        }
        Map<String, PoolSyncStatus> statuses;
        try {
            statuses = PoolResponses.of(
                            pool.map().nodes(),
                            PoolResponses.SHORT_GRACE,
                            node -> rpcClients
                                    .poolMember(pool.member(node).orElseThrow().endpoint())
                                    .syncStatus())
                    .successes();
        } catch (RemoteException e) {
            throw unavailable("The pool at " + pool.storage(), e);
        }
        List<String> doubts = PoolSyncStatus.integrityDoubts(pool, statuses);
        if (!doubts.isEmpty()) {
            throw refusal(
                    "Failback waits for " + String.join("; ", doubts),
                    "See: holdfast storage pool, and holdfast status");
        }
    }

    /** Returns the jobs recorded as lost whose pieces the store has after all. */
    private List<UUID> recoveredJobs(StateQueries queries, FailedOverStorage move, Endpoint home) {
        return filterByPresence(headersByJob(queries.state(), move.lost()), home, true);
    }

    private void requireAwaitedPieces(StateQueries queries, DeviceResource device, Site home) {
        Endpoint store = queries.addressAt(device.storage(), home).orElseThrow();
        List<CatalogRow> expected = expectedRows(queries, device, home);
        Set<ChunkId> missing = missingFrames(store, headers(expected));
        if (home == Site.DR) {
            restoreDroppedJobs(expected.stream()
                    .filter(row -> missing.contains(row.header()))
                    .toList());
        }
        Optional<String> lacks = describeBlockers(stateStore.state(), expected, missing, home);
        if (lacks.isPresent()) {
            throw refusal(
                    "The store at " + store + " lacks " + lacks.get(),
                    "They are being copied; see: holdfast storage list. " + ReplicationWaitRules.REVOKE_ADVICE);
        }
    }

    /** Dropped jobs count as protected, so this restores, as unprotected, the jobs of a revoked client's pieces that DR lacks. */
    private void restoreDroppedJobs(List<CatalogRow> notAtDr) {
        ClusterState state = stateStore.state();
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        notAtDr.stream()
                .filter(row -> awaited.isLeftElsewhere(row.record(), Site.DR))
                .filter(row -> state.expiry(row.piece()).isEmpty()
                        && StateQueries.jobIdOf(row.record())
                                .flatMap(stateStore.state()::job)
                                .isEmpty())
                .flatMap(row -> CatalogRowBuilder.jobOf(
                        state, row, "Stored at site local while the store of DR was lost; its report is forgotten.")
                        .stream())
                .forEach(job -> stateStore.submit(new StateCommand.PieceRecovered(job, stateStore.lineage())));
    }

    /** Describes the missing pieces that block a failback; empty if there are none. */
    static Optional<String> describeBlockers(
            ClusterState state, List<CatalogRow> expected, Set<ChunkId> missing, Site home) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        List<CatalogRecord> rows = expected.stream()
                .filter(row -> missing.contains(row.header()))
                .map(CatalogRow::record)
                .filter(row -> awaited.isAwaited(row, home))
                .toList();
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.of("%s of %s backups: %s"
                        .formatted(rows.size(), expected.size(), ReplicationWaitRules.describeClients(rows)));
    }

    private static List<ChunkId> headers(List<CatalogRow> rows) {
        return rows.stream().map(CatalogRow::header).toList();
    }

    /** Returns the PIECE frame of each job, including dropped jobs whose expiry is still recorded. */
    static Map<UUID, ChunkId> headersByJob(ClusterState state, List<UUID> jobs) {
        Map<UUID, ChunkId> frames = new LinkedHashMap<>();
        Set<UUID> wanted = new HashSet<>(jobs);
        state.expiries().forEach(e -> e.job().filter(wanted::contains).ifPresent(id -> frames.put(id, e.header())));
        jobs.forEach(id -> state.job(id).flatMap(JobRecord::pieceHeader).ifPresent(header -> frames.put(id, header)));
        return frames;
    }

    // Status

    private StorageView view(StateQueries queries, DeviceResource device, boolean countPieces) {
        Optional<FailedOverStorage> move = failoverOf(queries, device);
        Optional<FailedOverStorage> failover = move.filter(FailedOverStorage::isActive);
        Site home = homeSite(queries, failover);
        Optional<Endpoint> there = queries.addressAt(device.storage(), home);
        StorageView.Store homeStore = there.map(e -> storeView(home, e))
                .orElseGet(() -> new StorageView.Store(home.word(), "no mapping", false, -1, -1));
        List<ChunkId> expected = countPieces ? headers(expectedRows(queries, device, home)) : List.of();
        return new StorageView(
                device.name(),
                device.storage().toString(),
                homeStore,
                queries.addressAt(device.storage(), home.peer())
                        .map(e -> storeView(home.peer(), e))
                        .orElse(null),
                failover.map(FailedOverStorage::servedAt).orElse(home).word(),
                failover.map(m -> Moment.of(m.sinceMicros())).orElse(null),
                failover.map(FailedOverStorage::reason).orElse(null),
                expected.size(),
                countPieces && homeStore.reachable()
                        ? missingFrames(there.orElseThrow(), expected).size()
                        : -1,
                move.map(FailedOverStorage::lost).orElse(List.of()));
    }

    /** The site whose store was lost; without a loss, the active one. */
    private static Site homeSite(StateQueries queries, Optional<FailedOverStorage> failover) {
        return failover.map(m -> m.servedAt().peer()).orElse(queries.activeSite());
    }

    private StorageView.Store storeView(Site site, Endpoint endpoint) {
        try {
            StoreStatus s = rpcClients.storage(endpoint).status();
            return new StorageView.Store(site.word(), endpoint.toString(), true, s.frames(), s.frameBytes());
        } catch (RemoteException e) {
            return new StorageView.Store(site.word(), endpoint.toString(), false, -1, -1);
        }
    }

    /** Returns the pieces that a storage should have: those catalogued there that are neither lost nor expired at its site. */
    private List<CatalogRow> expectedRows(StateQueries queries, DeviceResource device, Site home) {
        Set<UUID> lost = queries.state().lostPieces();
        return catalogRows(queries).stream()
                .filter(row -> isAt(row.record().location(), device))
                .filter(row -> StateQueries.jobIdOf(row.record())
                        .filter(lost::contains)
                        .isEmpty())
                .filter(row -> queries.state()
                        .expiry(row.piece())
                        .filter(e -> e.isExpiredAt(home))
                        .isEmpty())
                .toList();
    }

    /** Returns the active catalogs' rows that have no tombstone. */
    private List<CatalogRow> catalogRows(StateQueries queries) {
        return CatalogResponses.pieces(rpcClients, queries).requireAll().stream()
                .filter(p -> p.forgotten().isEmpty())
                .map(CatalogPiece::row)
                .toList();
    }

    private static boolean uses(JobRecord job, DeviceResource device) {
        return job.job().pairs().stream()
                .flatMap(pair -> Stream.of(pair.input(), pair.output()))
                .anyMatch(identifier -> identifier.endpoint().equals(device.storage()));
    }

    private static boolean isAt(String location, DeviceResource device) {
        return Identifier.parse(location).endpoint().equals(device.storage());
    }

    /** Returns the frames among {@code ids} that a store does not hold durably. */
    private Set<ChunkId> missingFrames(Endpoint endpoint, List<ChunkId> ids) {
        Set<ChunkId> missing = new HashSet<>();
        if (ids.isEmpty()) {
            return missing;
        }
        try {
            StorageTarget storage = rpcClients.storage(endpoint);
            StorageSession session = storage.openReplicationSession(QUERY_JOB_ID);
            try {
                for (List<ChunkId> batch : Lists.partition(ids, BATCH_SIZE)) {
                    BitSet answer = storage.missing(session, batch);
                    answer.stream().forEach(i -> missing.add(batch.get(i)));
                }
            } finally {
                storage.closeSession(session);
            }
            return missing;
        } catch (RemoteException e) {
            throw unavailable("The store at " + endpoint, e);
        }
    }

    private static Optional<FailedOverStorage> failoverOf(StateQueries queries, DeviceResource device) {
        return queries.state().failedOverStorages().stream()
                .filter(m -> m.storage().equals(device.storage()))
                .findFirst();
    }

    private static DeviceResource findDevice(StateQueries queries, String nameOrAddress) {
        return queries.devices().stream()
                .filter(d -> d.name().equals(nameOrAddress)
                        || d.ip().equals(nameOrAddress)
                        || d.storage().toString().equals(nameOrAddress))
                .findFirst()
                .orElseThrow(() -> ApiException.notFound(
                        "There is no storage '" + nameOrAddress + "'", "See the storages with: holdfast storage list"));
    }

    private static String operator(Requests.StorageMove request) {
        return Optional.ofNullable(request.operator()).orElse("operator");
    }

    private ApiException refusal(String reason, String advice) {
        return ApiErrors.refusedIn(stateStore.state().epoch(), null, "Refused: " + reason, advice);
    }

    private static ApiException unavailable(String subject, RemoteException e) {
        return ApiException.unavailable(
                subject + " did not answer: " + e.getMessage(), "Try again; see: holdfast status");
    }
}
