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

    private final Map<UUID, HandOver> handOvers = new ConcurrentHashMap<>();

    private final String self;
    private final PeerMonitor watch;
    private final Function<UUID, List<LogTail.LogEntry>> logs;

    /** @param logs the entries of a lineage that this member has closed */
    DivergenceHandover(
            String self, PeerMonitor watch, Function<UUID, List<LogTail.LogEntry>> logs) {
        this.self = self;
        this.watch = watch;
        this.logs = logs;
    }

    /** This member's report and unprotected backups for one lineage. Cached once the leader has the preliminary report. */
    private record HandOver(
            Epoch epoch, Optional<DivergenceReport> report, List<JobRecord> offered) {}

    /** Hands one closed lineage over. Throws until the leader has taken all of it; harmless when repeated. */
    void handOver(Epoch epoch, LogTail tail, PeerMonitor.PeerStatus leader) throws IOException {
        SiteRpcClient client = watch.client(leader.node());
        HandOver mine = handOvers.get(tail.lineage());
        if (mine == null || !mine.epoch().equals(epoch)) {
            mine = prepare(epoch, tail, leader);
            if (mine.report().isPresent()) {
                client.handOver(epoch, self, mine.report().get().from(Set.of()));
            }
            handOvers.put(tail.lineage(), mine);
        }
        if (!mine.offered().isEmpty()) {
            JobMergeResult recovered = client.recover(epoch, tail.lineage(), mine.offered());
            LOG.info(
                    "Offered {} backups of lineage {}: {} merged, {} known",
                    mine.offered().size(),
                    tail.lineage(),
                    recovered.merged().size(),
                    recovered.known().size());
        }
        if (mine.report().isPresent()) {
            DivergenceReport report = mine.report().get();
            client.handOver(epoch, self, report);
            LOG.info(
                    "Handed over lineage {} beyond entry {}: {} resources, {} jobs differ",
                    tail.lineage(),
                    report.forkIndex(),
                    report.resources().size(),
                    report.jobs().size());
        }
    }

    private HandOver prepare(Epoch epoch, LogTail tail, PeerMonitor.PeerStatus leader)
            throws IOException {
        ClusterState theirs = tail.materialize();
        UUID active = leader.description().flatMap(NodeDescription::lineage).orElseThrow();
        ClusterState ours = watch.client(leader.node()).readTail(active, epoch).materialize();
        return new HandOver(
                epoch,
                DivergenceDetector.forkOf(tail.lineage(), theirs, ours)
                        .map(fork ->
                                DivergenceDetector.report(
                                        self,
                                        tail.lineage(),
                                        fork,
                                        theirs,
                                        logs.apply(tail.lineage()),
                                        tail.lastTerm(),
                                        tail.lastIndex(),
                                        ours)),
                theirs.unprotectedPieces().stream()
                        .filter(j -> !DivergenceDetector.isCorrupt(j, ours))
                        .toList());
    }
}
