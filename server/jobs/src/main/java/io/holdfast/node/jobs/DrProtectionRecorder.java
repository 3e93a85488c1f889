package io.holdfast.node.jobs;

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
import java.nio.charset.StandardCharsets;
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
    private static final int PIECES_A_ROUND = 200;

    /** Keeps one client's pieces, which the other site may never accept, from starving other clients. */
    private static final int OF_ONE_CLIENT = 20;

    private static final int AT_ONCE = 16;

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;
    private final DrMarkAckTracker marks = new DrMarkAckTracker();
    private final PiecePresencePoller proofs =
            new PiecePresencePoller(Duration.ofSeconds(1), System::nanoTime);

    /** No mark is shown while a store at DR, or at the other site, has unrepaired damage. */
    private final BooleanSupplier isOtherSiteHurt;

    public DrProtectionRecorder(
            RaftClusterStateStore log, NodeRpcClients peers, BooleanSupplier isOtherSiteHurt) {
        this.log = log;
        this.peers = peers;
        this.isOtherSiteHurt = isOtherSiteHurt;
    }

    /**
     * Checks a batch of unprotected pieces.
     *
     * @return how many were marked
     */
    public int round() {
        ClusterState state = log.state();
        // Every entry of that state is at or before this index.
        long index = log.appliedIndex();
        marks.settle(log.lineage(), state, index, log.protectedIndex());
        if (state.hasOneSite()) {
            return 0;
        }
        Map<UUID, Integer> ofClient = new HashMap<>();
        List<JobRecord> waiting =
                state.unprotectedPieces().stream()
                        .filter(job ->
                                ofClient.merge(job.client(), 1, Integer::sum) <= OF_ONE_CLIENT)
                        .limit(PIECES_A_ROUND)
                        .toList();
        if (waiting.isEmpty()) {
            return 0;
        }
        StateQueries lookup = StateQueries.in(state);
        List<JobRecord> stored;
        try {
            if (log.protectedIndex() < index
                    && !log.awaitProtected(index, Duration.ofMillis(500))) {
                return 0;
            }
            stored =
                    PoolQueries.of(state).isEmpty()
                            ? whereNeeded(lookup, waiting)
                            : proofs.stored(
                                    era(lookup), waiting, jobs -> whereNeeded(lookup, jobs));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 0;
        }
        return stored.stream()
                .gather(Gatherers.mapConcurrent(AT_ONCE, job -> mark(lookup, job)))
                .mapToInt(marked -> marked ? 1 : 0)
                .sum();
    }

    /** Returns a value that changes whenever the set of stores that must hold a piece may change. */
    private static Object era(StateQueries lookup) {
        ClusterState state = lookup.state();
        return List.of(
                state.epoch(),
                lookup.mbr().revision(),
                state.resources(Resource.Type.REVOCATION).size(),
                state.storageMoves(),
                PoolQueries.of(state));
    }

    /**
     * Returns the jobs whose pieces are stored at both sites. The active site is queried only for pieces that it may lack:
     * those made at the other site, and those of a revoked client, which a storage's failback does not wait for.
     */
    List<JobRecord> whereNeeded(StateQueries lookup, List<JobRecord> waiting) {
        Site active = lookup.state().epoch().site();
        ReplicationWaitRules awaited = new ReplicationWaitRules(lookup.state());
        Predicate<JobRecord> isHere = job -> job.epoch().site() == active && awaited.includes(job);
        List<JobRecord> there = stored(lookup, waiting, active.peer());
        Set<JobRecord> found =
                Set.copyOf(stored(lookup, there.stream().filter(isHere.negate()).toList(), active));
        return there.stream().filter(isHere.or(found::contains)).toList();
    }

    /** Marks a piece that the stores have, if the catalogs list it. */
    private boolean mark(StateQueries lookup, JobRecord job) {
        Site active = lookup.state().epoch().site();
        try {
            if (!isListed(lookup, job, active.peer())
                    || job.epoch().site() != active && !isListed(lookup, job, active)
                    || lacksKey(lookup, job)) {
                return false;
            }
            marks.asked(job.id());
            // A revocation can take a mark away; the next one is no repetition.
            int revocations = lookup.state().resources(Resource.Type.REVOCATION).size();
            String operation =
                    "protected/"
                            + lookup.mbr().revision()
                            + "/"
                            + revocations
                            + "/"
                            + job.epoch()
                            + "/"
                            + job.id();
            CommittedWrite written =
                    log.submit(
                            new StateCommand.ProtectedMark(job.id()),
                            UUID.nameUUIDFromBytes(operation.getBytes(StandardCharsets.UTF_8)));
            marks.written(job.id(), written.index());
            return true;
        } catch (RemoteException | ApiException e) {
            LOG.debug("Backup of job {} is not protected yet: {}", job.id(), e.getMessage());
            return false;
        }
    }

    /** Whether a merged backup is of a dedup domain whose key only the returned site had. Only its header names the domain. */
    private boolean lacksKey(StateQueries lookup, JobRecord job) {
        ClusterState state = lookup.state();
        if (!job.recovered()) {
            return false;
        }
        Set<UUID> missing =
                state.reports().stream()
                        .flatMap(report -> report.resources().stream())
                        .flatMap(item -> item.theirs().stream())
                        .filter(resource -> resource.type() == Resource.Type.DOMAIN_KEY)
                        .map(key -> DomainKeyResource.of(key).domain())
                        .collect(Collectors.toCollection(HashSet::new));
        state.resources(Resource.Type.DOMAIN_KEY)
                .forEach(key -> missing.remove(DomainKeyResource.of(key.resource()).domain()));
        if (missing.isEmpty()) {
            return false;
        }
        Endpoint storage =
                lookup.physical(Identifier.parse(job.row().orElseThrow().location())).endpoint();
        for (Endpoint store : PoolQueries.stores(state, storage)) {
            try {
                Optional<PieceHeader> header =
                        peers.member(store).piece(job.pieceHeader().orElseThrow());
                if (header.isPresent()) {
                    return missing.contains(header.get().domain());
                }
            } catch (IOException e) {
                LOG.debug(
                        "Store {} gives no header of job {}: {}", store, job.id(), e.getMessage());
            }
        }
        return true;
    }

    private boolean isListed(StateQueries lookup, JobRecord job, Site at) throws RemoteException {
        CatalogRecord row = job.row().orElseThrow();
        Optional<CatalogResource> catalog =
                lookup.catalogs().stream()
                        .filter(c -> c.name().equals(row.originCatalog()))
                        .findFirst();
        return catalog.isPresent()
                && peers.catalog(NodeRpcClients.servedAt(lookup, catalog.get(), at))
                        .get(row.piece())
                        .isPresent();
    }

    /** Returns the jobs whose pieces a site's stores hold durably. */
    private List<JobRecord> stored(StateQueries lookup, List<JobRecord> jobs, Site at) {
        Map<Endpoint, List<JobRecord>> byStorage = new HashMap<>();
        for (JobRecord job : jobs) {
            NodeRpcClients.storageAt(
                            lookup, Identifier.parse(job.row().orElseThrow().location()), at)
                    .ifPresent(storage ->
                            byStorage.computeIfAbsent(storage, _ -> new ArrayList<>()).add(job));
        }
        List<JobRecord> stored = new ArrayList<>();
        byStorage.forEach((storage, asked) -> {
            try {
                BitSet missing =
                        peers.storage(storage)
                                .lacks(
                                        asked.getFirst().id(),
                                        asked.stream()
                                                .map(job -> job.pieceHeader().orElseThrow())
                                                .toList());
                IntStream.range(0, asked.size())
                        .filter(i -> !missing.get(i))
                        .forEach(i -> stored.add(asked.get(i)));
            } catch (RemoteException e) {
                LOG.debug("No backup of storage {} is protected now: {}", storage, e.getMessage());
            }
        });
        return stored;
    }

    /** Whether a job may be shown as DR_PROTECTED: the other site has acknowledged its mark and knows of no damage. */
    public boolean isShown(JobRecord job) {
        return job.isProtected() && isShown(job.id());
    }

    /** Like {@link #isShownProtected(JobRecord)}, but also covers a job that the cluster state has dropped. */
    public boolean isShown(ClusterState state, UUID job) {
        return state.job(job)
                        .map(JobRecord::isProtected)
                        .orElseGet(() -> state.hasFilledDr() && state.isForgotten(job))
                && isShown(job);
    }

    /** Returns a snapshot of {@link #isShownProtected(JobRecord)}, for testing many jobs. */
    public Predicate<JobRecord> shown() {
        UUID lineage = log.lineage();
        long acknowledged = log.protectedIndex();
        boolean sound = !isOtherSiteHurt.getAsBoolean();
        return job -> sound && job.isProtected() && marks.isShown(lineage, job.id(), acknowledged);
    }

    /** Whether the backups of jobs that the cluster state has dropped may be shown as DR_PROTECTED. */
    public boolean areForgottenShown(ClusterState state) {
        return state.hasFilledDr() && !isOtherSiteHurt.getAsBoolean();
    }

    private boolean isShown(UUID job) {
        return marks.isShown(log.lineage(), job, log.protectedIndex())
                && !isOtherSiteHurt.getAsBoolean();
    }

    /** Whether every complete piece of a state is shown DR_PROTECTED. */
    public boolean allShown(ClusterState state) {
        return state.unprotectedPieces().isEmpty()
                && marks.areShown(log.protectedIndex())
                && !isOtherSiteHurt.getAsBoolean();
    }
}
