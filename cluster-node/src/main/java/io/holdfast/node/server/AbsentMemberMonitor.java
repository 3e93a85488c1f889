package io.holdfast.node.server;

import io.holdfast.chunk.ChunkId;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.PoolReconciler;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Response;
import io.holdfast.replication.pool.PoolRebuildRules;
import io.holdfast.replication.pool.PoolRebuildRules.Observation;
import io.holdfast.replication.pool.PoolRebuildRules.OtherSite;
import io.holdfast.replication.pool.PoolRebuildRules.Unreplicated;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.FailedOverStorage;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.PoolResponses;
import io.holdfast.storage.client.StoreStatus;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Gathers the facts for {@link PoolRebuildRules}. While the nodes of all members answer, it only asks from time to time whether their
 * stores work. One instance serves one term of a leader, on one thread.
 */
final class AbsentMemberMonitor implements PoolReconciler.Absences {
    private static final Duration MAX_CHECK_INTERVAL = Duration.ofMinutes(1);

    /** How many of the newest protected backups are checked at the other site. A store being refilled receives the newest last. */
    private static final int MAX_PROTECTED_CHECKED = 1_000;

    private final PeerMonitor peerMonitor;
    private final NodeRpcClients rpcClients;
    private final StoreGcClients gcClients;
    private final InstantSource clock;
    private final Map<Endpoint, LastCheck> lastChecksByPool = new HashMap<>();

    /**
     * @param inputs values whose change triggers an immediate check
     * @param waitingSince by node, in nanoseconds
     */
    private record LastCheck(List<Object> inputs, long nanos, Map<String, Long> waitingSince) {}

    AbsentMemberMonitor(
            PeerMonitor peerMonitor, NodeRpcClients rpcClients, StoreGcClients gcClients, InstantSource clock) {
        this.peerMonitor = peerMonitor;
        this.rpcClients = rpcClients;
        this.gcClients = gcClients;
        this.clock = clock;
    }

    @Override
    public List<AbsentMember> find(
            StateQueries queries, DeviceResource device, PoolResource pool, List<PoolMap.Member> configured)
            throws RemoteException, InterruptedException {
        List<AbsentMember> before = PoolQueries.absentMembers(queries.state(), pool);
        List<String> nodes = configured.stream().map(PoolMap.Member::node).toList();
        Set<String> silent = peerMonitor.all().stream()
                .filter(peer -> !peer.reachable())
                .map(peer -> peer.node().id())
                .collect(Collectors.toSet());
        boolean nodesAnswer = before.isEmpty() && nodes.stream().noneMatch(silent::contains);
        List<Object> inputs = nodesAnswer
                ? List.of()
                : List.of(device, pool, before, silent, queries.state().pendingExpiries());
        LastCheck last = lastChecksByPool.get(pool.storage());
        if (last != null
                && last.inputs.equals(inputs)
                && System.nanoTime() - last.nanos < checkInterval(device).toNanos()) {
            return before;
        }
        if (nodesAnswer) {
            lastChecksByPool.put(pool.storage(), new LastCheck(inputs, System.nanoTime(), Map.of()));
            // A node that has just started gets one interval to open its store.
            if (last == null || !last.inputs.equals(inputs) || configured.size() < 2 || areStoresHealthy(configured)) {
                return before;
            }
        }
        Observation seen = observe(queries, device, pool, configured);
        long now = System.nanoTime();
        Map<String, Long> since = last == null ? Map.of() : last.waitingSince;
        Map<String, Duration> waited = new HashMap<>();
        since.forEach((node, nanos) -> waited.put(node, Duration.ofNanos(now - nanos)));
        List<AbsentMember> next = PoolRebuildRules.nextAbsentMembers(
                pool,
                new PoolRebuildRules.Settings(nodes, device.rebuildAfter()),
                before,
                seen,
                waited,
                clock.instant());
        Map<String, Long> waiting = next.stream()
                .filter(one -> one.state() == AbsentMember.State.WAITING)
                .map(AbsentMember::node)
                .collect(Collectors.toMap(node -> node, node -> since.getOrDefault(node, now)));
        lastChecksByPool.put(pool.storage(), new LastCheck(inputs, now, waiting));
        return next;
    }

    private boolean areStoresHealthy(List<PoolMap.Member> configured) throws RemoteException {
        Map<String, Endpoint> members =
                configured.stream().collect(Collectors.toMap(PoolMap.Member::node, PoolMap.Member::endpoint));
        Map<String, StoreStatus> answers =
                callEach(members, members.keySet(), at -> rpcClients.store(at).status());
        return answers.size() == members.size() && answers.values().stream().noneMatch(StoreStatus::failed);
    }

    private static Duration checkInterval(DeviceResource device) {
        return device.rebuildAfter()
                .map(after -> after.dividedBy(10))
                .filter(tenth -> tenth.compareTo(MAX_CHECK_INTERVAL) < 0)
                .orElse(MAX_CHECK_INTERVAL);
    }

    private Observation observe(
            StateQueries queries, DeviceResource device, PoolResource pool, List<PoolMap.Member> configured)
            throws RemoteException, InterruptedException {
        Map<String, Endpoint> members = new HashMap<>();
        Stream.concat(pool.members().stream(), configured.stream())
                .forEach(member -> members.put(member.node(), member.endpoint()));
        Map<String, StoreStatus> answering =
                callEach(members, members.keySet(), at -> rpcClients.store(at).status());
        Set<String> heard =
                callEach(
                                members,
                                answering.keySet(),
                                at -> rpcClients.poolMember(at).census())
                        .values()
                        .stream()
                        .flatMap(census -> census.keySet().stream())
                        .collect(Collectors.toSet());

        ClusterState state = queries.state();
        Site site = queries.mbr().siteOf(configured.getFirst().node()).orElseThrow();
        Optional<Endpoint> other =
                queries.addressAt(device.storage(), site.peer()).filter(_ -> !state.hasOneSite());
        List<JobRecord> backups = backups(queries, pool, site);
        List<ChunkId> headers =
                backups.stream().map(job -> job.pieceHeader().orElseThrow()).toList();
        List<Response> there = gcClients.queryStatus(
                StoreGcClients.stores(queries).stream()
                        .filter(store -> other.equals(Optional.of(store.name())))
                        .toList(),
                headers);
        BitSet held =
                other.map(name -> StoreGcClients.completeAtAll(there, name)).orElseGet(BitSet::new);
        return new Observation(
                answering,
                heard,
                otherSite(state, there),
                IntStream.range(0, backups.size())
                        .filter(i -> !held.get(i))
                        .mapToObj(i -> toUnreplicatedBackup(state, backups.get(i)))
                        .toList(),
                state.expiries().stream()
                        .filter(expiry -> expiry.soleKeepingSite().equals(Optional.of(site)))
                        .filter(expiry -> state.pendingExpiry(expiry.piece()).isEmpty())
                        .count());
    }

    private interface Call<T> {
        T invoke(Endpoint member) throws RemoteException;
    }

    private static <T> Map<String, T> callEach(Map<String, Endpoint> members, Set<String> nodes, Call<T> call)
            throws RemoteException {
        return PoolResponses.of(
                        nodes,
                        PoolResponses.SHORT_GRACE,
                        node -> call.invoke(Objects.requireNonNull(members.get(node))))
                .successes();
    }

    /** Returns the pool's unexpired backups: all unprotected ones, and the newest {@link #MAX_PROTECTED_CHECKED} protected ones. */
    private static List<JobRecord> backups(StateQueries queries, PoolResource pool, Site site) {
        ClusterState state = queries.state();
        Set<UUID> lost = state.lostPieces();
        Set<UUID> expired = state.expiries().stream().map(ExpiredPiece::piece).collect(Collectors.toSet());
        List<JobRecord> all = state.jobs().stream()
                .filter(job -> job.isProtected() || job.isUnprotectedPiece())
                .filter(job -> !job.isExpired() && !lost.contains(job.id()))
                .filter(job -> job.pieceHeader().isPresent())
                .filter(job -> job.row()
                        .filter(row -> !expired.contains(row.piece()))
                        .filter(row -> state.pendingExpiry(row.piece()).isEmpty())
                        .flatMap(row -> queries.storageAt(row, site))
                        .equals(Optional.of(pool.storage())))
                .sorted(Comparator.comparingLong(JobRecord::endedMicros).reversed())
                .toList();
        return Stream.concat(
                        all.stream().filter(JobRecord::isUnprotectedPiece),
                        all.stream().filter(JobRecord::isProtected).limit(MAX_PROTECTED_CHECKED))
                .toList();
    }

    private static Unreplicated toUnreplicatedBackup(ClusterState state, JobRecord job) {
        CatalogRecord row = job.row().orElseThrow();
        return new Unreplicated(row.piece(), ClientNames.currentName(state, row), Micros.toInstant(job.openedMicros()));
    }

    private static OtherSite otherSite(ClusterState state, List<Response> stores) {
        if (stores.isEmpty()) {
            return OtherSite.NONE;
        }
        if (!stores.stream().allMatch(Response::reachable)) {
            return OtherSite.UNREACHABLE;
        }
        if (state.forcedFailoverMicros() != 0
                || state.pendingSwitchover().isPresent()
                || state.failedOverStorages().stream().anyMatch(FailedOverStorage::isActive)) {
            return OtherSite.CHANGING;
        }
        return stores.stream().allMatch(store -> store.status().orElseThrow().getSound())
                ? OtherSite.SOUND
                : OtherSite.UNSOUND;
    }
}
