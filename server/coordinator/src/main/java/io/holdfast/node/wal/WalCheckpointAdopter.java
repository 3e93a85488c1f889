package io.holdfast.node.wal;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.WalCheckpoints;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies {@link WalCheckpoints} on the leader: finds the last checkpoints of unfinished jobs in a store, and lists them. Blocks. */
record WalCheckpointAdopter(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
    private static final Logger LOG = LoggerFactory.getLogger(WalCheckpointAdopter.class);

    /** More than a busy job stores between two checkpoints of an idle one. */
    private static final int RECENT_PIECES_PER_JOB = 20;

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

    /** By job, the newest moment that a site's stores can restore. Leaves out the jobs of a store that does not answer. */
    Map<UUID, Instant> coverageOfOpenJobs(StateQueries queries, Site site) {
        Map<UUID, Instant> coverage = new HashMap<>();
        queries.state().openJobs().stream()
                .filter(JobRecord::isContinuous)
                .collect(Collectors.groupingBy(
                        job -> queries.addressAt(job.output().endpoint(), site),
                        Collectors.mapping(JobRecord::id, Collectors.toSet())))
                .forEach((storage, jobs) -> storage.ifPresent(at -> {
                    Search search = new Search(jobs, Set.of(), Set.of(), RECENT_PIECES_PER_JOB * (jobs.size() + 4));
                    try {
                        for (PieceHeader last : lastCheckpoints(queries.state(), at, search)) {
                            coverage.put(
                                    last.job(),
                                    Continuous.coveredUntil(last.record().optional()));
                        }
                    } catch (IOException e) {
                        LOG.debug("The WAL at storage {} is unknown: {}", at, e.getMessage());
                    }
                }));
        return coverage;
    }

    /** The last checkpoints that a returned site has of a client's unfinished jobs. It may have shipped WAL long after it was cut off. */
    List<PieceHeader> findReturned(StateQueries queries, DivergenceReport report, UUID client, Endpoint storage)
            throws IOException {
        ClusterState state = queries.state();
        Map<UUID, Long> unfinished = WalJobRules.unfinishedAt(report, state, client);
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
        CatalogRow row = WalCheckpoints.row(checkpoint);
        if (JobPlanner.findBackupJob(stateStore.state(), row.piece()).isEmpty()
                && stateStore.state().expiry(row.piece()).isEmpty()) {
            rpcClients.catalogOf(queries, row.record()).record(row);
            stateStore.submit(new StateCommand.PieceRecovered(
                    WalCheckpoints.jobOf(queries.state(), row).orElseThrow(), stateStore.lineage()));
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
                Set<UUID> wanted = new HashSet<>(search.jobs());
                List<PieceHeader> found = new ArrayList<>();
                int seen = 0;
                for (ChunkId id : member.pieces().stream()
                        .takeWhile(one -> !search.later().contains(one))
                        .toList()
                        .reversed()) {
                    if (wanted.isEmpty()
                            || seen++ == search.maxPieces()
                            || search.earlier().contains(id)) {
                        break;
                    }
                    Optional<PieceHeader> header = member.piece(id)
                            .filter(piece -> wanted.contains(piece.job()) && WalCheckpoints.isCheckpoint(piece));
                    if (header.isPresent()
                            && rpcClients.storage(storage).holds(header.get().job(), id)) {
                        wanted.remove(header.get().job());
                        found.add(header.get());
                    }
                }
                return found;
            } catch (IOException e) {
                failure = e; // every member of a pool has all PIECE frames
            }
        }
        throw failure;
    }
}
