package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses the earlier backups with which an agent compares a new one, where the client has two machines. Blocks on the catalogs. */
record ComparisonPlanner(StateQueries queries, NodeRpcClients rpcClients, JobRecord backup) {
    private static final Logger LOG = LoggerFactory.getLogger(ComparisonPlanner.class);

    /** Bounds the pieces that are added to a ticket. */
    private static final int MAX_BASELINES = 8;

    /** Adds the comparisons to a job order, and their pieces to its ticket. */
    void addTo(BackupOrder.Builder order, TicketBody.Builder ticket) {
        if (!backup.isLiveBackup()) {
            return;
        }
        List<String> unconfirmed = JobMachine.unconfirmedSources(queries, backup);
        List<JobRecord> known = JobOrderFactory.baseJobs(queries.state(), backup)
                .filter(job -> job.row().isPresent())
                .toList();
        List<JobRecord> ownSinceTakeover = known.stream()
                .filter(job -> job.epoch().equals(backup.epoch())
                        && JobMachine.isOnOtherMachine(job) == JobMachine.isOnOtherMachine(backup))
                .toList();
        // The differences between two machines are no sign of ransomware.
        Stream<JobRecord> confirmed = known.stream()
                .filter(job -> !BackupFactsReader.isUnconfirmed(queries.state(), job))
                .sorted(Comparator.comparingLong(JobMachine::backupTimeMicros).reversed());
        order.setPredecessors(WireCodec.bytes(
                Stream.concat(unconfirmed.isEmpty() ? Stream.empty() : ownSinceTakeover.stream(), confirmed)
                        .map(job -> job.pieceHeader().orElseThrow())
                        .distinct()
                        .toList()));
        if (JobMachine.isOnOtherMachine(backup) || unconfirmed.isEmpty()) {
            return;
        }
        Set<ChunkId> pieces = new LinkedHashSet<>();
        for (ConfirmedBackups.Baseline baseline : baselines(unconfirmed)) {
            if (pieces.size() < MAX_BASELINES || pieces.contains(baseline.header())) {
                pieces.add(baseline.header());

                order.addBaselinesBuilder()
                        .setSource(baseline.path())
                        .setPieceHeader(WireCodec.bytes(baseline.header()));
            }
        }
        WireCodec.chunkIds(ticket.getPieces(), JobTickets.MAX_PIECES).forEach(pieces::remove);
        ticket.setPieces(ticket.getPieces().concat(WireCodec.bytes(List.copyOf(pieces))));
    }

    /** Ignores backups from before the takeover while a backup of the other machine runs, since that may hold newer data. */
    private List<ConfirmedBackups.Baseline> baselines(List<String> sources) {
        boolean otherRuns = OtherMachineBackups.isRunning(queries.state(), backup.client());
        Site machine =
                JobMachine.siteOf(backup, JobPlanner.clientOf(queries, backup).view());
        try {
            ConfirmedBackups confirmed = ConfirmedBackups.read(queries, rpcClients, backup.client());
            return sources.stream()
                    .flatMap(source -> confirmed.otherMachineBaselines(source, machine).stream())
                    .filter(last -> !otherRuns
                            || backup.epoch()
                                    .toString()
                                    .equals(last.facts().fields().get("epoch")))
                    .limit(ClientResource.MOST_SOURCES)
                    .toList();
        } catch (ApiException e) {
            LOG.warn("Job {} is not compared with the other machine: {}", backup.id(), e.getMessage());
            return List.of();
        }
    }
}
