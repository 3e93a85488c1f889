package io.holdfast.node.continuous;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.ContinuousPlanner;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.SuspectBackupMarker;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.Checkpoints;
import io.holdfast.replication.pool.PoolMemberClient;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies {@link Checkpoints} on the leader: finds the last checkpoints of unfinished jobs in a store, and lists them. Blocks. */
final class CheckpointAdopter {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointAdopter.class);

    /** More than a busy job stores between two checkpoints of an idle one. */
    private static final int RECENT_PIECES_PER_JOB = 20;

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;

    /** After a failover, the search of each job passes the checkpoints of all others. */
    private final Cache<ChunkId, UUID> jobsByHeader =
            CacheBuilder.newBuilder().maximumSize(20_000).build();

    CheckpointAdopter(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
    }

    /** Adopts an interrupted job's last checkpoint from the active site's store. Idempotent. */
    void adoptInterrupted(StateQueries queries, JobRecord job) throws IOException {
        Endpoint storage = queries.toPhysical(job.output()).endpoint();
        Search search = new Search(
                Set.of(job.id()),
                endedBefore(queries.state(), job.client(), job.openedMicros()),
                Set.of(),
                Integer.MAX_VALUE);
        for (PieceHeader checkpoint : lastCheckpoints(queries.state(), storage, search)) {
            adopt(queries, checkpoint);
        }
    }

    /** For each source's job that has left no backup, the newest moment that a site's stores have. Leaves out the jobs of a store that does not answer. */
    Map<UUID, Instant> coverageOfUnlistedJobs(StateQueries queries, Site site) {
        Map<UUID, Instant> coverage = new HashMap<>();
        ClusterState state = queries.state();
        queries.clients().stream()
                .flatMap(client -> ContinuousPlanner.sourcesOf(state, client).stream()
                        .flatMap(source ->
                                ContinuousJobRules.of(state, client.id(), source)
                                        .inService(state, client)
                                        .unlistedJob()
                                        .stream()))
                .collect(Collectors.groupingBy(
                        job -> queries.addressAt(job.output().endpoint(), site),
                        Collectors.mapping(JobRecord::id, Collectors.toSet())))
                .forEach((storage, jobs) -> storage.ifPresent(at -> {
                    Search search = new Search(jobs, Set.of(), Set.of(), RECENT_PIECES_PER_JOB * (jobs.size() + 4));
                    try {
                        for (PieceHeader last : lastCheckpoints(state, at, search)) {
                            coverage.put(
                                    last.job(),
                                    Continuous.coveredUntil(last.record().optional()));
                        }
                    } catch (IOException e) {
                        LOG.debug("The checkpoints at storage {} are unknown: {}", at, e.getMessage());
                    }
                }));
        return coverage;
    }

    /** The last checkpoints that a returned site has of a client's unfinished jobs. It may have gone on long after it was cut off. */
    List<PieceHeader> findReturned(StateQueries queries, DivergenceReport report, UUID client, Endpoint storage)
            throws IOException {
        ClusterState state = queries.state();
        Map<UUID, Long> unfinished = ContinuousJobRules.unfinishedAt(report, state, client);
        Optional<Endpoint> returned = queries.addressAt(storage, report.epoch().site());
        if (unfinished.isEmpty() || returned.isEmpty()) {
            return List.of();
        }
        Set<ChunkId> later =
                headers(state.jobsOf(client).stream().filter(job -> job.openedMicros() > report.timeMicros()));
        return lastCheckpoints(
                state,
                returned.get(),
                new Search(
                        unfinished.keySet(),
                        endedBefore(state, client, Collections.min(unfinished.values())),
                        later,
                        Integer.MAX_VALUE));
    }

    /**
     * Adopts a checkpoint from {@link #findReturned}.
     *
     * @return false if it has not yet reached the active site's store
     */
    boolean adoptReturned(StateQueries queries, PieceHeader checkpoint) throws IOException {
        Endpoint storage = queries.toPhysical(
                        Identifier.parse(checkpoint.record().location()))
                .endpoint();
        boolean hasArrived = rpcClients.storage(storage).holds(checkpoint.job(), checkpoint.id());
        if (hasArrived) {
            adopt(queries, checkpoint);
        }
        return hasArrived;
    }

    private void adopt(StateQueries queries, PieceHeader checkpoint) throws IOException {
        CatalogRow row = Checkpoints.row(checkpoint);
        if (JobPlanner.findBackupJob(stateStore.state(), row.piece()).isEmpty()
                && stateStore.state().expiry(row.piece()).isEmpty()) {
            rpcClients.catalogOf(queries, row.record()).record(row);
            JobRecord job = Checkpoints.jobOf(queries.state(), row).orElseThrow();
            try {
                var _ = new SuspectBackupMarker(stateStore, rpcClients).markIfSuspect(row.record(), job.totals());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("This node no longer leads");
            }
            stateStore.submit(new StateCommand.PieceRecovered(job, stateStore.lineage()));
        }
    }

    /** The checkpoints of {@code jobs} were stored after all pieces of {@code earlier}, and before all of {@code later}. */
    private record Search(Set<UUID> jobs, Set<ChunkId> earlier, Set<ChunkId> later, int maxPieces) {}

    /** Returns backups that bound the search. Omits merged or unprotected ones, which may be stored after the checkpoints. */
    private static Set<ChunkId> endedBefore(ClusterState state, UUID client, long micros) {
        return headers(state.jobsOf(client).stream()
                .filter(job -> job.isProtected() || state.hasOneSite())
                .filter(job -> !job.recovered() && job.endedMicros() < micros));
    }

    private static Set<ChunkId> headers(Stream<JobRecord> jobs) {
        return jobs.flatMap(job -> job.pieceHeader().stream()).collect(Collectors.toSet());
    }

    /** Reads a store's pieces backwards. @return the last whole checkpoint of each job that has one */
    private List<PieceHeader> lastCheckpoints(ClusterState state, Endpoint storage, Search search) throws IOException {
        IOException failure = new IOException("Storage " + storage + " has no store");
        for (Endpoint store : PoolQueries.stores(state, storage)) {
            try {
                PoolMemberClient member = rpcClients.poolMember(store);
                Map<UUID, PieceHeader> found = new HashMap<>();
                // A store may have millions of checkpoints, and those that are sought are among its last.
                List<ChunkId> newest = member.newestPieces();
                if (!searchBackwards(member, storage, newest, search, found)) {
                    var _ = searchBackwards(member, storage, member.pieces(), search, found);
                }
                return List.copyOf(found.values());
            } catch (IOException e) {
                failure = e; // every member of a pool has all PIECE frames
            }
        }
        throw failure;
    }

    /** Returns false if the search may have to go on before the first of these pieces. */
    private boolean searchBackwards(
            PoolMemberClient member,
            Endpoint storage,
            List<ChunkId> pieces,
            Search search,
            Map<UUID, PieceHeader> found)
            throws IOException {
        int seen = 0;
        for (ChunkId id : pieces.stream()
                .takeWhile(one -> !search.later().contains(one))
                .toList()
                .reversed()) {
            if (found.size() == search.jobs().size()
                    || seen++ == search.maxPieces()
                    || search.earlier().contains(id)) {
                return true;
            }
            Predicate<UUID> isSought = job -> search.jobs().contains(job) && !found.containsKey(job);
            if (Optional.ofNullable(jobsByHeader.getIfPresent(id))
                    .filter(isSought.negate())
                    .isPresent()) {
                continue;
            }
            Optional<PieceHeader> header = member.piece(id);
            header.ifPresent(piece -> jobsByHeader.put(id, piece.job()));
            if (header.filter(piece -> isSought.test(piece.job()) && Checkpoints.isCheckpoint(piece))
                            .isPresent()
                    && rpcClients.storage(storage).holds(header.get().job(), id)) {
                found.put(header.get().job(), header.get());
            }
        }
        return found.size() == search.jobs().size();
    }
}
