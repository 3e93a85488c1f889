package io.holdfast.node.jobs;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks a data piece DR_PROTECTED once it is, and never earlier (invariant I9). A piece is marked when the other site's store
 * holds its PIECE frame durably (which it accepts only after verifying the whole manifest), the other site's catalog has its
 * row, and the other site has acknowledged the job's record. The mark is shown once it is acknowledged too.
 *
 * <p>Runs on the active leader. A round queries each store once, a pool once per client ({@link PiecePresencePoller}), and the
 * catalog for each stored piece. Marks are written concurrently, or they could not keep up with concurrent backups.
 */
public final class DrProtectionRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(DrProtectionRecorder.class);
    private static final int MAX_PIECES_PER_ROUND = 200;

    /** Keeps one client's pieces, which the other site may never accept, from starving other clients. */
    private static final int MAX_PIECES_PER_CLIENT = 20;

    private static final int MAX_CONCURRENT_MARKS = 16;

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final DrMarkAckTracker ackTracker = new DrMarkAckTracker();
    private final PiecePresencePoller presencePoller = new PiecePresencePoller(Duration.ofSeconds(1), System::nanoTime);

    /** No mark is shown while a store at DR, or at the other site, has unrepaired damage, or that site has yet to be rebuilt. */
    private final BooleanSupplier isOtherSiteDamaged;

    public DrProtectionRecorder(
            RaftClusterStateStore stateStore, NodeRpcClients rpcClients, BooleanSupplier isOtherSiteDamaged) {
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.isOtherSiteDamaged = () -> stateStore.state().isOtherSiteLost() || isOtherSiteDamaged.getAsBoolean();
    }

    /**
     * Checks a batch of unprotected pieces.
     *
     * @return how many were marked
     */
    public int runOnce() {
        ClusterState state = stateStore.state();
        // Every entry of that state is at or before this index.
        long index = stateStore.appliedIndex();
        ackTracker.prune(stateStore.lineage(), state, index, stateStore.protectedIndex());
        if (state.hasOneSite()) {
            return 0;
        }
        Map<UUID, Integer> countByClient = new HashMap<>();
        List<JobRecord> waiting = state.unprotectedPieces().stream()
                .filter(job -> countByClient.merge(job.client(), 1, Integer::sum) <= MAX_PIECES_PER_CLIENT)
                .limit(MAX_PIECES_PER_ROUND)
                .toList();
        if (waiting.isEmpty()) {
            return 0;
        }
        StateQueries queries = StateQueries.of(state);
        List<JobRecord> stored;
        try {
            if (stateStore.protectedIndex() < index && !stateStore.awaitProtected(index, Duration.ofMillis(500))) {
                return 0;
            }
            stored = PoolQueries.all(state).isEmpty()
                    ? storedAtBothSites(queries, waiting)
                    : presencePoller.pollStored(
                            topologyVersion(queries), waiting, jobs -> storedAtBothSites(queries, jobs));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 0;
        }
        return stored.stream()
                .gather(Gatherers.mapConcurrent(MAX_CONCURRENT_MARKS, job -> markProtected(queries, job)))
                .mapToInt(marked -> marked ? 1 : 0)
                .sum();
    }

    /** Returns a value that changes whenever the set of stores that must hold a piece may change. */
    private static Object topologyVersion(StateQueries queries) {
        ClusterState state = queries.state();
        return List.of(
                state.epoch(),
                queries.mbr().revision(),
                state.resources(Resource.Type.REVOCATION).size(),
                state.failedOverStorages(),
                PoolQueries.all(state));
    }

    /**
     * Returns the jobs whose pieces are stored at both sites. The active site is queried only for pieces that it may lack:
     * those made at the other site, and those of a revoked client, which a storage's failback does not wait for.
     */
    List<JobRecord> storedAtBothSites(StateQueries queries, List<JobRecord> waiting) {
        Site active = queries.activeSite();
        ReplicationWaitRules awaited = new ReplicationWaitRules(queries.state());
        Predicate<JobRecord> isHere = job -> job.epoch().site() == active && awaited.isAwaited(job);
        List<JobRecord> there = storedAt(queries, waiting, active.peer());
        Set<JobRecord> found = Set.copyOf(
                storedAt(queries, there.stream().filter(isHere.negate()).toList(), active));
        return there.stream().filter(isHere.or(found::contains)).toList();
    }

    /** Marks a piece that the stores have, if the catalogs list it. */
    private boolean markProtected(StateQueries queries, JobRecord job) {
        Site active = queries.activeSite();
        try {
            if (!isInCatalog(queries, job, active.peer())
                    || job.epoch().site() != active && !isInCatalog(queries, job, active)
                    || lacksKey(queries, job)) {
                return false;
            }
            ackTracker.recordProposed(job.id());
            // A revocation can take a mark away; the next one is no repetition.
            int revocations =
                    queries.state().resources(Resource.Type.REVOCATION).size();
            String operation =
                    "protected/%s/%s/%s/%s".formatted(queries.mbr().revision(), revocations, job.epoch(), job.id());
            CommittedWrite written =
                    stateStore.submit(new StateCommand.ProtectedMark(job.id()), StateQueries.idOf(operation));
            ackTracker.recordCommitted(job.id(), written.index());
            return true;
        } catch (RemoteException | ApiException e) {
            LOG.debug("Backup of job {} is not protected yet: {}", job.id(), e.getMessage());
            return false;
        }
    }

    /** Whether a merged backup is of a dedup domain whose key only the returned site had. Only its header names the domain. */
    private boolean lacksKey(StateQueries queries, JobRecord job) {
        ClusterState state = queries.state();
        if (!job.recovered()) {
            return false;
        }
        Set<UUID> missing = state.divergenceReports().stream()
                .flatMap(report -> report.resources().stream())
                .flatMap(item -> item.theirs().stream())
                .filter(resource -> resource.type() == Resource.Type.DOMAIN_KEY)
                .map(key -> DomainKeyResource.of(key).domain())
                .collect(Collectors.toCollection(HashSet::new));
        state.resources(Resource.Type.DOMAIN_KEY)
                .forEach(key ->
                        missing.remove(DomainKeyResource.of(key.resource()).domain()));
        if (missing.isEmpty()) {
            return false;
        }
        Endpoint storage = queries.toPhysical(
                        Identifier.parse(job.row().orElseThrow().location()))
                .endpoint();
        for (Endpoint store : PoolQueries.stores(state, storage)) {
            try {
                Optional<PieceHeader> header =
                        rpcClients.poolMember(store).piece(job.pieceHeader().orElseThrow());
                if (header.isPresent()) {
                    return missing.contains(header.get().domain());
                }
            } catch (IOException e) {
                LOG.debug("Store {} gives no header of job {}: {}", store, job.id(), e.getMessage());
            }
        }
        return true;
    }

    private boolean isInCatalog(StateQueries queries, JobRecord job, Site site) throws RemoteException {
        CatalogRecord row = job.row().orElseThrow();
        Optional<CatalogResource> catalog = queries.catalogs().stream()
                .filter(c -> c.name().equals(row.originCatalog()))
                .findFirst();
        return catalog.isPresent()
                && rpcClients
                        .catalog(NodeRpcClients.catalogAddressAt(queries, catalog.get(), site))
                        .get(row.piece())
                        .isPresent();
    }

    /** Returns the jobs whose pieces a site's stores hold durably. */
    private List<JobRecord> storedAt(StateQueries queries, List<JobRecord> jobs, Site site) {
        Map<Endpoint, List<JobRecord>> byStorage = new HashMap<>();
        for (JobRecord job : jobs) {
            queries.storageAt(job.row().orElseThrow(), site)
                    .ifPresent(storage -> byStorage
                            .computeIfAbsent(storage, _ -> new ArrayList<>())
                            .add(job));
        }
        List<JobRecord> stored = new ArrayList<>();
        byStorage.forEach((storage, asked) -> {
            try {
                List<ChunkId> headers = asked.stream()
                        .map(job -> job.pieceHeader().orElseThrow())
                        .toList();
                BitSet missing = rpcClients
                        .storage(storage)
                        .missingPieces(asked.getFirst().id(), headers);
                IntStream.range(0, asked.size()).filter(i -> !missing.get(i)).forEach(i -> stored.add(asked.get(i)));
            } catch (RemoteException e) {
                LOG.debug("No backup of storage {} is protected now: {}", storage, e.getMessage());
            }
        });
        return stored;
    }

    /** Whether a job may be shown as DR_PROTECTED: the other site has acknowledged its mark and knows of no damage. */
    public boolean isShownProtected(JobRecord job) {
        return job.isProtected() && isShownProtected(job.id());
    }

    /** Like {@link #isShownProtected(JobRecord)}, but also covers a job that the cluster state has dropped. */
    public boolean isShownProtected(ClusterState state, UUID job) {
        return state.job(job)
                        .map(JobRecord::isProtected)
                        .orElseGet(() -> state.hasSyncedDr() && state.isJobDropped(job))
                && isShownProtected(job);
    }

    /** Returns a snapshot of {@link #isShownProtected(JobRecord)}, for testing many jobs. */
    public Predicate<JobRecord> shownProtectedFilter() {
        UUID lineage = stateStore.lineage();
        long acknowledged = stateStore.protectedIndex();
        boolean sound = !isOtherSiteDamaged.getAsBoolean();
        return job -> sound && job.isProtected() && ackTracker.isVisible(lineage, job.id(), acknowledged);
    }

    /** Whether the backups of jobs that the cluster state has dropped may be shown as DR_PROTECTED. */
    public boolean areDroppedJobsProtected(ClusterState state) {
        return state.hasSyncedDr() && !isOtherSiteDamaged.getAsBoolean();
    }

    private boolean isShownProtected(UUID job) {
        return ackTracker.isVisible(stateStore.lineage(), job, stateStore.protectedIndex())
                && !isOtherSiteDamaged.getAsBoolean();
    }

    /** Whether every complete piece of a state is shown DR_PROTECTED. */
    public boolean areAllShownProtected(ClusterState state) {
        return state.unprotectedPieces().isEmpty()
                && ackTracker.areAllVisible(stateStore.protectedIndex())
                && !isOtherSiteDamaged.getAsBoolean();
    }
}
