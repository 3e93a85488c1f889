package io.holdfast.node.service.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.state.RealSites;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FrameFetcherTest {
    @TempDir
    Path temp;

    @Test
    void aBackupGivesItsOwnFramesInAnyOrderAndNoOthers() throws Exception {
        ClientKeys keys = TestCluster.keys(TestCluster.CRIT);
        try (RealSites sites = new RealSites(temp);
                ChunkSealer sealer = new ChunkSealer(keys)) {
            RealSites.Piece inner = sites.ofNoJob(TestCluster.CRIT, 1);
            RealSites.Piece other = sites.ofNoJob(TestCluster.CRIT, 2);
            ChunkSealer.Sealed root =
                    sealer.node(new byte[1], List.of(inner.header().root()));
            PieceHeader header = PieceHeader.seal(
                    inner.row().record(), inner.header().job(), false, Chunking.DEFAULT, root.reference(), keys);
            sites.local.stores(inner, other, new RealSites.Piece(root.frame(), header));
            var _ = sites.lead();
            FrameFetcher fetcher = new FrameFetcher(sites.peers()::storage);
            Endpoint storage = sites.local.storage();

            assertThat(fetcher.fetch(
                                    storage, header.id(), List.of(inner.header().root(), header.root()))
                            .frames())
                    .containsExactly(inner.node(), root.frame());
            for (ChunkId hidden : List.of(other.header().root(), header.id())) {
                PieceApi.FrameList answer = fetcher.fetch(storage, header.id(), List.of(hidden));
                assertThat(answer.frames()).isEmpty();
                assertThat(answer.damage()).isNotNull();
            }
        }
    }
}
