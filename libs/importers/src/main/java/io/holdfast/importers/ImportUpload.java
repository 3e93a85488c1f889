package io.holdfast.importers;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.RemoteStorage;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** Encrypts one foreign backup and sends it to the storage, as the agent of its client would. */
public final class ImportUpload implements PieceWriter.Source {
    private final ForeignBackup backup;
    private final CatalogRecord catalogRecord;
    private List<String> sources = List.of();
    private long series;

    private ImportUpload(ForeignBackup backup, CatalogRecord catalogRecord) {
        this.backup = backup;
        this.catalogRecord = catalogRecord;
    }

    /**
     * Executes an import's job order.
     *
     * @param tls the certificate that came with the order
     * @return the outcome to report
     */
    public static Outcome run(
            ForeignBackup backup, JobOrder order, TlsMaterial tls, ClientKeys keys, JobMonitor monitor)
            throws IOException {
        UUID job = WireCodec.uuid(order.getJob(), "job id");
        TicketBody ticket = JobTickets.parseUnverified(order.getTicket());
        try (ChannelCache channels = new ChannelCache(tls);
                RemoteStorage storage = RemoteStorage.open(
                        StorageTarget.of(
                                Identifier.parse(order.getOutput()).endpoint(),
                                ticket,
                                (endpoint, id) -> new StorageClient(
                                        channels.channel(endpoint, PeerIdentity.STORAGE_ROLE, id),
                                        WireCodec.contexts(
                                                tls.identity().cluster(), () -> Epoch.decode(ticket.getEpoch())),
                                        StorageClient.Options.DEFAULT)),
                        job,
                        order.getOutput(),
                        Purpose.BACKUP,
                        order.getTicket())) {
            if (!ticket.getPieces().isEmpty()) {
                var _ = storage.knows(WireCodec.chunkIds(ticket.getPieces(), JobTickets.MAX_PIECES));
            }
            return write(backup, PieceWriter.Spec.of(job, order.getBackup()), keys, storage, monitor);
        }
    }

    static Outcome write(
            ForeignBackup backup, PieceWriter.Spec spec, ClientKeys keys, JobStorage storage, JobMonitor monitor)
            throws IOException {
        ImportUpload upload = new ImportUpload(backup, spec.record());
        if (!(new PieceWriter(spec, keys, storage, monitor, PartPieces.Notes.NONE).write(upload)
                instanceof PieceWriter.Committed done)) {
            throw new JobFailed("The storage lacks chunks that it was sent; see: holdfast verify");
        }
        boolean whole = monitor.warnings() == 0;
        return Outcome.newBuilder()
                .setState(whole ? Outcome.State.COMPLETED : Outcome.State.COMPLETED_WITH_WARNINGS)
                .setMessage(whole ? "" : "Not everything could be imported; the job's log says what")
                .setWarnings(monitor.warnings())
                .setLeftOut(monitor.leftOut())
                .setPieceHeader(WireCodec.bytes(done.header()))
                .setRoot(WireCodec.bytes(done.root()))
                .setSourceBytes(done.bytes())
                .setFilesTotal(done.files())
                .setTotals(monitor.progress())
                .addAllImported(upload.sources)
                .setImportSeries(upload.series)
                .build();
    }

    @Override
    public PieceWriter.Contents readInto(PieceWriter writer) throws IOException {
        ImportedTree tree = new ImportedTree(writer, backup.time());
        backup.entries().readInto(tree);
        List<String> topPaths = tree.topPaths();
        series = ImportedSources.seriesId(backup, topPaths, tree.listsRoot());
        // Otherwise an archive of one folder would be selected for every path of its client.
        sources = backup.sources().equals(List.of("/")) ? ImportedSources.of(topPaths) : List.of();
        return tree.write(catalogRecord.dataPiece());
    }
}
