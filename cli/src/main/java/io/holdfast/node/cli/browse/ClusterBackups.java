package io.holdfast.node.cli.browse;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.ReadGrantInputs;
import io.holdfast.standard.DomainKeyResource;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The backups of a running cluster. A node passes their frames on, still encrypted; no agent takes part. Thread-safe. */
final class ClusterBackups implements BackupSource {
    private final ClusterClient cluster;

    /** Of the last response. */
    private int averageFrameBytes = 1;

    /** @param cluster closed when this source is closed */
    ClusterBackups(ClusterClient cluster) {
        this.cluster = cluster;
    }

    @Override
    public BackupSelection find(String text, @Nullable String at, Unclean unclean) {
        return BackupSelection.find(cluster, text, at, unclean);
    }

    @Override
    public List<PieceView> listBackups(@Nullable String client) {
        return PagedPieceFetcher.stream(
                        client,
                        filter -> cluster.read(api -> PagedPieceFetcher.fetchAvailable(api, filter, cluster::note)))
                .filter(BackupSelection::exists)
                .toList();
    }

    @Override
    public synchronized PieceHeader header(PieceView backup) throws IOException {
        PieceHeader header = PieceHeader.parse(Base64.getDecoder()
                .decode(cluster.read(api -> api.sealedPiece(backup.piece())).header()));
        if (!header.record().piece().equals(backup.piece())) {
            throw new StoreException.Corrupt("The node has sent the header of backup %s for %s"
                    .formatted(header.record().piece(), backup.piece()));
        }
        return header;
    }

    @Override
    public FrameSource frames(PieceView backup) {
        return (ids, sink) -> {
            for (int done = 0; done < ids.size(); ) {
                for (byte[] frame : fetchFirst(backup, ids.subList(done, ids.size()))) {
                    sink.accept(ids.get(done++), frame);
                }
            }
        };
    }

    /** Asks for about as many frames as fit a response, since the node reads the others in vain. */
    private synchronized List<byte[]> fetchFirst(PieceView backup, List<ChunkId> ids) throws StoreException {
        int count = Math.min(
                ids.size(),
                Math.clamp(PieceApi.FrameList.FULL_BYTES / averageFrameBytes, 1, PieceApi.FrameRequest.MOST));
        PieceApi.FrameRequest request = new PieceApi.FrameRequest(
                backup.piece(), ids.stream().limit(count).map(ChunkId::toString).collect(Collectors.joining(",")));
        PieceApi.FrameList answer = cluster.poll(api -> api.frames(request));
        List<byte[]> frames = answer.frames();
        if (frames.isEmpty() || frames.size() > count) {
            throw new StoreException.Missing(String.valueOf(answer.damage()));
        }
        averageFrameBytes = 1 + frames.stream().mapToInt(frame -> frame.length).sum() / frames.size();
        return frames;
    }

    @Override
    public synchronized RecoveryKey unlock(UUID domain, char[] passphrase) throws IOException, WrongPassphrase {
        List<DomainKeyResource> all = cluster.read(ReadGrantInputs::fetchDomainKeys);
        DomainKeyResource key = all.stream()
                .filter(one -> one.domain().equals(domain))
                .findFirst()
                .orElseThrow(() -> CliException.failed(
                        "The cluster shows no key of dedup domain " + domain + ".",
                        "Ask an administrator, or see: holdfast status."));
        return DomainKeyOpener.of(all, passphrase).open(key).recoveryKey();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
