package io.holdfast.node.site;

import io.holdfast.replication.site.JobMergeResult;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteRpcClient;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hands a returned member's divergence report and jobs to the leader of the active site. Thread-safe. */
final class DivergenceHandover {
    private static final Logger LOG = LoggerFactory.getLogger(DivergenceHandover.class);

    private final Map<UUID, HandOver> handOversByLineage = new ConcurrentHashMap<>();

    private final String nodeId;
    private final PeerMonitor peerMonitor;
    private final Function<UUID, List<LogTail.LogEntry>> closedLogReader;

    /** @param closedLogReader the entries of a lineage that this member has closed */
    DivergenceHandover(String nodeId, PeerMonitor peerMonitor, Function<UUID, List<LogTail.LogEntry>> closedLogReader) {
        this.nodeId = nodeId;
        this.peerMonitor = peerMonitor;
        this.closedLogReader = closedLogReader;
    }

    /** This member's report and unprotected backups for one lineage. Cached once the leader has the preliminary report. */
    private record HandOver(Epoch epoch, Optional<DivergenceReport> report, List<JobRecord> offered) {}

    /** Hands one closed lineage over. Throws until the leader has taken all of it; harmless when repeated. */
    void handOver(Epoch epoch, LogTail tail, PeerMonitor.PeerStatus leader) throws IOException {
        SiteRpcClient client = peerMonitor.client(leader.node());
        HandOver handOver = handOversByLineage.get(tail.lineage());
        if (handOver == null || !handOver.epoch().equals(epoch)) {
            handOver = prepare(epoch, tail, leader);
            if (handOver.report().isPresent()) {
                client.sendReport(epoch, nodeId, handOver.report().get().withMembers(Set.of()));
            }
            handOversByLineage.put(tail.lineage(), handOver);
        }
        if (!handOver.offered().isEmpty()) {
            JobMergeResult recovered = client.mergeJobs(epoch, tail.lineage(), handOver.offered());
            LOG.info(
                    "Offered {} backups of lineage {}: {} merged, {} known",
                    handOver.offered().size(),
                    tail.lineage(),
                    recovered.merged().size(),
                    recovered.known().size());
        }
        if (handOver.report().isPresent()) {
            DivergenceReport report = handOver.report().get();
            client.sendReport(epoch, nodeId, report);
            LOG.info(
                    "Handed over lineage {} beyond entry {}: {} resources, {} jobs differ",
                    tail.lineage(),
                    report.forkIndex(),
                    report.resources().size(),
                    report.jobs().size());
        }
    }

    private HandOver prepare(Epoch epoch, LogTail tail, PeerMonitor.PeerStatus leader) throws IOException {
        ClusterState divergedState = tail.materialize();
        UUID active = leader.description().flatMap(NodeDescription::lineage).orElseThrow();
        ClusterState activeState =
                peerMonitor.client(leader.node()).readTail(active, epoch).materialize();
        return new HandOver(
                epoch,
                DivergenceDetector.forkOf(tail.lineage(), divergedState, activeState)
                        .map(fork -> DivergenceDetector.buildReport(
                                nodeId,
                                tail.lineage(),
                                fork,
                                divergedState,
                                closedLogReader.apply(tail.lineage()),
                                tail.lastTerm(),
                                tail.lastIndex(),
                                activeState)),
                divergedState.unprotectedPieces().stream()
                        .filter(j -> !DivergenceDetector.isCorrupt(j, activeState))
                        .toList());
    }
}
