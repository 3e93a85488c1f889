package io.holdfast.node.lifetime;

import io.holdfast.agent.wire.RemoteException;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.record.ClusterLog;
import io.holdfast.node.record.Peers;
import io.holdfast.node.record.RecordView;
import io.holdfast.node.stores.PieceRows;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backups that a catalog lists while the record says that their job made none: the leader was lost between the row and the
 * job's end. The collector would take such a piece for nobody's, and a row without its piece holds up every new catalog and
 * store. So the record takes it in; its storage had confirmed it before the row was written. Costs a look-up for each row.
 */
final class ListedPieces {
    private static final Logger LOG = LoggerFactory.getLogger(ListedPieces.class);

    private ListedPieces() {}

    /** Writes those into the record that their store still has. */
    static void adopt(ClusterLog log, Peers peers, List<CatalogPiece> listed) {
        RecordView lookup = RecordView.in(log.state());
        for (JobRecord job : unrecorded(lookup.state(), listed)) {
            try {
                Endpoint store =
                        lookup.physical(Identifier.parse(job.row().orElseThrow().location()))
                                .endpoint();
                // The question also takes back the marks that the piece has got.
                if (peers.storage(store).holds(job.id(), job.pieceHeader().orElseThrow())) {
                    log.submit(new Command.PieceRecovered(job, log.lineage()));
                } else {
                    LOG.warn(
                            "Piece {} is listed, and not in its store. See: holdfast expire --help",
                            job.row().orElseThrow().piece());
                }
            } catch (RemoteException | ApiException e) {
                LOG.info("The piece of job {} is taken in later: {}", job.id(), e.getMessage());
            }
        }
    }

    /** Their jobs, as the record should have them. Pure. */
    static List<JobRecord> unrecorded(ClusterState state, List<CatalogPiece> listed) {
        return listed.stream()
                .filter(piece -> piece.forgotten().isEmpty())
                .map(CatalogPiece::row)
                .filter(row -> state.expiry(row.piece()).isEmpty())
                .flatMap(row ->
                        Lifetimes.jobOf(row.record())
                                .flatMap(state::job)
                                .filter(job ->
                                        job.state() != JobState.OPEN && !job.state().isComplete())
                                .map(job -> completed(job, row))
                                .stream())
                .toList();
    }

    private static JobRecord completed(JobRecord job, CatalogRow row) {
        return new JobRecord(
                job.job(),
                job.kind(),
                job.client(),
                job.level(),
                job.epoch(),
                job.openedMicros(),
                JobState.COMPLETE_WITH_WARNINGS,
                job.endedMicros(),
                Optional.of(row.record()),
                Optional.of(row.header()),
                new JobTotals(
                        PieceRows.files(row.record()), 0, row.record().sizeBytes(), 0, 0, 0, 1),
                "Stored and listed just before the job was interrupted; its agent's report is lost.",
                Optional.empty(),
                0,
                true,
                0,
                job.continues(),
                job.continuedBy());
    }
}
