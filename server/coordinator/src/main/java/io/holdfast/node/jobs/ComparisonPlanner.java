package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses the earlier backups with which an agent compares a new one, where the client has two machines. Blocks on the catalogs. */
record ComparisonPlanner(StateQueries lookup, NodeRpcClients peers, JobRecord backup) {
    private static final Logger LOG = LoggerFactory.getLogger(ComparisonPlanner.class);

    /** Bounds the pieces that are added to a ticket. */
    private static final int MAX_BASELINES = 8;

    /** The newest backup that is confirmed for a source, or else for a part of it. @throws ApiException if no catalog can tell */
    Optional<CatalogRow> lastConfirmed(String source) {
        BackupQuery query = BackupQuery.UNDATED.containing(source);
        return query.choose(history(), this::facts)
                .backup()
                .or(() ->
                        history()
                                .filter(row ->
                                        BackupQuery.UNDATED.allows(facts(row))
                                                && facts(row).sources().stream()
                                                        .anyMatch(part ->
                                                                ClientResource.isIn(part, source)))
                                .findFirst());
    }

    private Stream<CatalogRow> history() {
        return new MergedCatalogReader(peers, lookup, lookup.state().epoch().site())
                .history(backup.client());
    }

    private BackupFacts facts(CatalogRow row) {
        return BackupFactsReader.of(lookup.state(), row.record());
    }

    /** Adds the comparisons to an order, and their pieces to its ticket. */
    void addTo(BackupOrder.Builder order, TicketBody.Builder ticket) {
        if (!backup.isLiveBackup()) {
            return;
        }
        List<String> unconfirmed = JobMachine.unconfirmed(lookup, backup);
        List<JobRecord> known =
                JobPlanner.known(lookup.state(), backup)
                        .filter(job -> job.row().isPresent())
                        .toList();
        List<JobRecord> ownSinceTakeover =
                known.stream()
                        .filter(job ->
                                job.epoch().equals(backup.epoch())
                                        && JobMachine.isOther(job) == JobMachine.isOther(backup))
                        .toList();
        // The differences between two machines are no sign of ransomware.
        Stream<JobRecord> confirmed =
                known.stream()
                        .filter(job -> !BackupFactsReader.isUnconfirmed(lookup.state(), job))
                        .sorted(Comparator.comparingLong(JobMachine::timeMicros).reversed());
        order.setPredecessors(
                WireCodec.bytes(
                        Stream.concat(
                                        unconfirmed.isEmpty()
                                                ? Stream.empty()
                                                : ownSinceTakeover.stream(),
                                        confirmed)
                                .map(job -> job.pieceHeader().orElseThrow())
                                .distinct()
                                .toList()));
        if (JobMachine.isOther(backup)) {
            return;
        }
        Set<ChunkId> baselines = new LinkedHashSet<>();
        for (String source : unconfirmed) {
            baseline(source)
                    .filter(row ->
                            baselines.size() < MAX_BASELINES || baselines.contains(row.header()))
                    .ifPresent(row -> {
                        baselines.add(row.header());
                        // On a machine that was behind, a newer file may be an outdated one that
                        // was written to.
                        boolean wasBehind =
                                ownSinceTakeover.stream()
                                        .anyMatch(job ->
                                                MissingSourceDetector.sources(job)
                                                        .contains(source));
                        order.addBaselinesBuilder()
                                .setSource(source)
                                .setPieceHeader(WireCodec.bytes(row.header()))
                                .setAllowChanged(!wasBehind);
                    });
        }
        WireCodec.chunkIds(ticket.getPieces(), JobTickets.MAX_PIECES).forEach(baselines::remove);
        ticket.setPieces(ticket.getPieces().concat(WireCodec.bytes(List.copyOf(baselines))));
    }

    /** Empty while the other machine's first backup since the takeover runs: it may have more than its last one. */
    private Optional<CatalogRow> baseline(String source) {
        try {
            return lastConfirmed(source)
                    .filter(row ->
                            !OtherMachineBackups.isRunning(lookup.state(), backup.client())
                                    || backup.epoch()
                                            .toString()
                                            .equals(row.record().optional().get("epoch")));
        } catch (ApiException e) {
            LOG.warn(
                    "Job {} is not compared with the other machine: {}",
                    backup.id(),
                    e.getMessage());
            return Optional.empty();
        }
    }
}
