package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.ApiViewFactory;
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

/**
 * Handles the loss of a storage whose site is up: its jobs use the other site's store, at the same logical identifiers. Data is
 * replicated back automatically once a store responds at the old address, which takes over again when it is complete. Runs on the
 * active leader.
 */
public final class StorageFailoverManager {
    private static final int BATCH = 4_096;
    private static final UUID ASKING = new UUID(0, 0);

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;

    public StorageFailoverManager(RaftClusterStateStore log, NodeRpcClients peers) {
        this.log = log;
        this.peers = peers;
    }

    public List<StorageView> list() {
        StateQueries lookup = StateQueries.in(log.state());
        return lookup.devices().stream().map(d -> view(lookup, d, true)).toList();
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
        StateQueries lookup = StateQueries.in(log.state());
        DeviceResource device = device(lookup, request.device());
        Site active = lookup.state().epoch().site();
        if (move(lookup, device).filter(FailedOverStorage::isActive).isPresent()) {
            return view(lookup, device, false);
        }
        Endpoint other =
                lookup.at(device.storage(), active.peer())
                        .orElseThrow(() ->
                                refused(
                                        "Storage "
                                                + device.storage()
                                                + " has no counterpart at site "
                                                + active.peer().word(),
                                        "Add a row with: holdfast replication add --help"));
        StorageView before = view(lookup, device, false);
        if (before.other() == null || !before.other().reachable()) {
            throw refused(
                    "The store at " + other + " does not answer: nothing could be stored there",
                    "Start it first; see: holdfast storage list");
        }
        if (before.home().reachable() && !request.force()) {
            throw refused(
                    "The store at " + before.home().endpoint() + " answers",
                    "Repeat with --force when you know that its disk is lost");
        }
        log.submit(
                new StateCommand.StorageFailover(
                        device.storage(),
                        active.peer(),
                        lostWith(lookup, device, other),
                        operator(request),
                        Optional.ofNullable(request.reason()).orElse("")));
        return view(StateQueries.in(log.state()), device, false);
    }

    /**
     * Returns, by job, the pieces that are lost with a storage of the active site unless the other store has them: unprotected
     * pieces, and those that only the active site keeps.
     *
     * @param locator returns where a piece was stored
     */
    static Map<UUID, ChunkId> atStake(
            ClusterState state,
            DeviceResource device,
            Function<ExpiredPiece, Optional<String>> located) {
        Map<UUID, ChunkId> atStake = new LinkedHashMap<>();
        state.unprotectedPieces().stream()
                .filter(j -> isAt(j.row().orElseThrow().location(), device))
                .forEach(j -> atStake.put(j.id(), j.pieceHeader().orElseThrow()));
        state.expiries().stream()
                .filter(e -> e.keeper().equals(Optional.of(state.epoch().site())))
                .filter(e -> located.apply(e).filter(at -> isAt(at, device)).isPresent())
                .forEach(e -> e.job().ifPresent(id -> atStake.put(id, e.header())));
        return atStake;
    }

    /** Returns a lookup of where an expired piece was stored. Queries the catalogs if a job has been dropped. */
    private Function<ExpiredPiece, Optional<String>> located(StateQueries lookup) {
        ClusterState state = lookup.state();
        boolean forgotten =
                state.expiries().stream()
                        .filter(e -> !e.isEverywhere())
                        .anyMatch(e -> e.job().flatMap(state::job).isEmpty());
        Map<UUID, String> locations = new HashMap<>();
        if (forgotten) {
            rows(lookup).forEach(row -> locations.put(row.piece(), row.record().location()));
        }
        return e ->
                e.job()
                        .flatMap(state::job)
                        .flatMap(JobRecord::row)
                        .map(CatalogRecord::location)
                        .or(() -> Optional.ofNullable(locations.get(e.piece())));
    }

    /** Returns the jobs of {@link #piecesAtRisk} whose pieces the other store lacks. */
    private List<UUID> lostWith(StateQueries lookup, DeviceResource device, Endpoint other) {
        return among(atStake(lookup.state(), device, located(lookup)), other, false);
    }

    /** Returns the jobs whose frames a store has or, if {@code present} is false, lacks. */
    private List<UUID> among(Map<UUID, ChunkId> frames, Endpoint store, boolean has) {
        Set<ChunkId> missing = missing(store, List.copyOf(frames.values()));
        return frames.entrySet().stream()
                .filter(e -> missing.contains(e.getValue()) != has)
                .map(Map.Entry::getKey)
                .toList();
    }

    // Failback

    public StorageView failback(Requests.StorageMove request) {
        StateQueries lookup = StateQueries.in(log.state());
        DeviceResource device = device(lookup, request.device());
        Optional<FailedOverStorage> move = move(lookup, device).filter(FailedOverStorage::isActive);
        if (move.isEmpty()) {
            return view(lookup, device, false);
        }
        StorageView now = view(lookup, device, true);
        if (!now.home().reachable()) {
            throw refused(
                    "The store at " + now.home().endpoint() + " does not answer",
                    "Give its node a working disk and start it again");
        }
        if (now.piecesMissing() != 0) {
            requireAwaited(lookup, device, home(lookup, move));
        }
        Endpoint home = lookup.at(device.storage(), home(lookup, move)).orElseThrow();
        PoolQueries.at(lookup.state(), home).ifPresent(this::requireShares);
        List<JobRecord> running =
                lookup.state().openJobs().stream()
                        .filter(j ->
                                j.job().pairs().stream()
                                        .anyMatch(p ->
                                                p.input().endpoint().equals(device.storage())
                                                        || p.output()
                                                                .endpoint()
                                                                .equals(device.storage())))
                        .toList();
        if (!running.isEmpty()) {
            throw refused(
                    "Job %s of client %s uses the store of site %s"
                            .formatted(
                                    running.getFirst().id(),
                                    ApiViewFactory.clientName(
                                            lookup.state(), running.getFirst().client()),
                                    now.servedAt()),
                    "Wait until it has ended, or cancel it; see: holdfast jobs");
        }
        log.submit(
                new StateCommand.StorageFailback(
                        device.storage(), found(lookup, move.get(), home), operator(request)));
        return view(StateQueries.in(log.state()), device, true);
    }

    /** Checked separately, because a member that has a PIECE frame may still lack its share of the chunks. */
    private void requireShares(PoolResource pool) {
        if (pool.members().size() == 1) {
            return;
        }
        Map<String, PoolSyncStatus> heard;
        try {
            heard =
                    PoolResponses.of(
                                    pool.map().nodes(),
                                    PoolResponses.PROMPT,
                                    node ->
                                            peers.member(pool.member(node).orElseThrow().endpoint())
                                                    .standing())
                            .given();
        } catch (RemoteException e) {
            throw unavailable("The pool at " + pool.storage(), e);
        }
        List<String> doubts = PoolSyncStatus.doubts(pool, heard);
        if (!doubts.isEmpty()) {
            throw refused(
                    "Failback waits for " + String.join("; ", doubts),
                    "See: holdfast storage pool, and holdfast status");
        }
    }

    /** Returns the jobs recorded as lost whose pieces the store has after all. */
    private List<UUID> found(StateQueries lookup, FailedOverStorage move, Endpoint home) {
        return among(frames(lookup.state(), move.lost()), home, true);
    }

    private void requireAwaited(StateQueries lookup, DeviceResource device, Site home) {
        Endpoint store = lookup.at(device.storage(), home).orElseThrow();
        List<CatalogRow> wanted = wanted(lookup, device, home);
        Set<ChunkId> missing = missing(store, headers(wanted));
        if (home == Site.DR) {
            remember(wanted.stream().filter(row -> missing.contains(row.header())).toList());
        }
        Optional<String> lacks = lacks(log.state(), wanted, missing, home);
        if (lacks.isPresent()) {
            throw refused(
                    "The store at " + store + " lacks " + lacks.get(),
                    "They are being copied; see: holdfast storage list. "
                            + ReplicationWaitRules.ADVICE);
        }
    }

    /** Dropped jobs count as protected, so this restores, as unprotected, the jobs of a revoked client's pieces that DR lacks. */
    private void remember(List<CatalogRow> notAtDr) {
        ClusterState state = log.state();
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        notAtDr.stream()
                .filter(row -> awaited.isLeftElsewhere(row.record(), Site.DR))
                .filter(row ->
                        state.expiry(row.piece()).isEmpty()
                                && jobOf(row).flatMap(log.state()::job).isEmpty())
                .flatMap(row ->
                        CatalogRowBuilder.jobOf(
                                state,
                                row,
                                "Stored at site local while the store of DR was lost; its report is forgotten.")
                                .stream())
                .forEach(job -> log.submit(new StateCommand.PieceRecovered(job, log.lineage())));
    }

    /** Describes the missing pieces that block a failback; empty if there are none. */
    static Optional<String> lacks(
            ClusterState state, List<CatalogRow> wanted, Set<ChunkId> missing, Site home) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        List<CatalogRecord> rows =
                wanted.stream()
                        .filter(row -> missing.contains(row.header()))
                        .map(CatalogRow::record)
                        .filter(row -> awaited.includes(row, home))
                        .toList();
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        rows.size()
                                + " of "
                                + wanted.size()
                                + " backups: "
                                + ReplicationWaitRules.whose(rows));
    }

    private static List<ChunkId> headers(List<CatalogRow> rows) {
        return rows.stream().map(CatalogRow::header).toList();
    }

    /** Returns the PIECE frame of each job, including dropped jobs whose expiry is still recorded. */
    static Map<UUID, ChunkId> frames(ClusterState state, List<UUID> jobs) {
        Map<UUID, ChunkId> frames = new LinkedHashMap<>();
        Set<UUID> wanted = new HashSet<>(jobs);
        state.expiries()
                .forEach(e ->
                        e.job()
                                .filter(wanted::contains)
                                .ifPresent(id -> frames.put(id, e.header())));
        jobs.forEach(id ->
                state.job(id)
                        .flatMap(JobRecord::pieceHeader)
                        .ifPresent(header -> frames.put(id, header)));
        return frames;
    }

    // Status

    private StorageView view(StateQueries lookup, DeviceResource device, boolean count) {
        Optional<FailedOverStorage> move = move(lookup, device);
        Optional<FailedOverStorage> away = move.filter(FailedOverStorage::isActive);
        Site home = home(lookup, away);
        Optional<Endpoint> there = lookup.at(device.storage(), home);
        StorageView.Store homeStore =
                there.map(e -> store(home, e))
                        .orElseGet(() ->
                                new StorageView.Store(home.word(), "no mapping", false, -1, -1));
        List<ChunkId> wanted = count ? headers(wanted(lookup, device, home)) : List.of();
        return new StorageView(
                device.name(),
                device.storage().toString(),
                homeStore,
                lookup.at(device.storage(), home.peer())
                        .map(e -> store(home.peer(), e))
                        .orElse(null),
                away.map(FailedOverStorage::servedAt).orElse(home).word(),
                away.map(m -> Moment.of(m.sinceMicros())).orElse(null),
                away.map(FailedOverStorage::reason).orElse(null),
                wanted.size(),
                count && homeStore.reachable() ? missing(there.orElseThrow(), wanted).size() : -1,
                move.map(FailedOverStorage::lost).orElse(List.of()));
    }

    /** The site whose store was lost; without a loss, the active one. */
    private static Site home(StateQueries lookup, Optional<FailedOverStorage> away) {
        return away.map(m -> m.servedAt().peer()).orElse(lookup.state().epoch().site());
    }

    private StorageView.Store store(Site site, Endpoint endpoint) {
        try {
            StoreStatus s = peers.storage(endpoint).status();
            return new StorageView.Store(
                    site.word(), endpoint.toString(), true, s.frames(), s.frameBytes());
        } catch (RemoteException e) {
            return new StorageView.Store(site.word(), endpoint.toString(), false, -1, -1);
        }
    }

    /** Returns the pieces that a storage should have: those catalogued there that are neither lost nor expired at its site. */
    private List<CatalogRow> wanted(StateQueries lookup, DeviceResource device, Site home) {
        Set<UUID> lost = lookup.state().lostPieces();
        return rows(lookup).stream()
                .filter(row -> isAt(row.record().location(), device))
                .filter(row -> jobOf(row).filter(lost::contains).isEmpty())
                .filter(row ->
                        lookup.state().expiry(row.piece()).filter(e -> e.isAt(home)).isEmpty())
                .toList();
    }

    /** Returns the active catalogs' rows that have no tombstone. */
    private List<CatalogRow> rows(StateQueries lookup) {
        return CatalogResponses.pieces(peers, lookup).whole().stream()
                .filter(p -> p.forgotten().isEmpty())
                .map(CatalogPiece::row)
                .toList();
    }

    private static Optional<UUID> jobOf(CatalogRow row) {
        return Optional.ofNullable(row.record().optional().get("job")).flatMap(StateQueries::uuid);
    }

    private static boolean isAt(String location, DeviceResource device) {
        return Identifier.parse(location).endpoint().equals(device.storage());
    }

    /** Returns the frames among {@code ids} that a store does not hold durably. */
    private Set<ChunkId> missing(Endpoint endpoint, List<ChunkId> ids) {
        Set<ChunkId> missing = new HashSet<>();
        if (ids.isEmpty()) {
            return missing;
        }
        try {
            StorageTarget storage = peers.storage(endpoint);
            StorageSession session = storage.replicate(ASKING);
            try {
                for (int from = 0; from < ids.size(); from += BATCH) {
                    List<ChunkId> batch = ids.subList(from, Math.min(ids.size(), from + BATCH));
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

    private static Optional<FailedOverStorage> move(StateQueries lookup, DeviceResource device) {
        return lookup.state().storageMoves().stream()
                .filter(m -> m.storage().equals(device.storage()))
                .findFirst();
    }

    private static DeviceResource device(StateQueries lookup, String named) {
        return lookup.devices().stream()
                .filter(d ->
                        d.name().equals(named)
                                || d.ip().equals(named)
                                || d.storage().toString().equals(named))
                .findFirst()
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "There is no storage '" + named + "'",
                                "See the storages with: holdfast storage list"));
    }

    private static String operator(Requests.StorageMove request) {
        return Optional.ofNullable(request.operator()).orElse("operator");
    }

    private ApiException refused(String what, String next) {
        return new ApiException(
                ApiException.Kind.REFUSED,
                "Refused: " + what,
                next,
                log.state().epoch().toString(),
                null,
                null);
    }

    private static ApiException unavailable(String who, RemoteException e) {
        return new ApiException(
                ApiException.Kind.UNAVAILABLE,
                who + " did not answer: " + e.getMessage(),
                "Try again; see: holdfast status");
    }
}
