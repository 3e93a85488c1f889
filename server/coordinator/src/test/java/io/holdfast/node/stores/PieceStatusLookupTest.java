package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.pool.StorageClusterStateView.PieceStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PieceStatusLookupTest {
    /** Each storage asks again and again, and the record is another one after each entry. */
    @Test
    @SuppressWarnings("ReachabilityFenceUsage") // nothing is needed after a failed assertion
    void noStateOfTheRecordIsKeptForHavingBeenAskedAbout() {
        PieceStatusLookup words = new PieceStatusLookup(_ -> new CatalogResponses<>(List.of(), Map.of(), 0));
        WeakReference<ClusterState> asked = askedOnce(words);

        for (int i = 0; i < 5 && !asked.refersTo(null); i++) {
            System.gc();
        }

        assertThat(asked.refersTo(null)).as("let go").isTrue();
        Reference.reachabilityFence(words);
    }

    private static WeakReference<ClusterState> askedOnce(PieceStatusLookup words) {
        ClusterState state = TestCluster.create().state();
        assertThat(words.expiringRevokedPieces(state)).isEmpty();
        return new WeakReference<>(state);
    }

    @Test
    void aPieceIsNobodysOnlyWhenAllCatalogsAnswerAndNoneHasItsFrame() {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        ChunkId reported = job.pieceHeader().orElseThrow();
        ChunkId other = TestCluster.chunkId(77);
        List<CatalogPiece> rows =
                List.of(new CatalogPiece(new CatalogRow(job.row().orElseThrow(), reported), Optional.empty()));
        Map<Endpoint, RemoteException> silent =
                Map.of(Endpoint.of("c2", 1), new RemoteException.Unavailable("down", null));

        assertThat(PieceStatusLookup.fromCatalogs(new CatalogResponses<>(rows, silent, 2), reported))
                .isEqualTo(PieceStatus.LISTED);
        assertThat(PieceStatusLookup.fromCatalogs(new CatalogResponses<>(rows, Map.of(), 2), other))
                .isEqualTo(PieceStatus.UNLISTED);
        assertThat(PieceStatusLookup.fromCatalogs(new CatalogResponses<>(rows, silent, 2), other))
                .isEqualTo(PieceStatus.UNKNOWN);
        assertThat(PieceStatusLookup.fromCatalogs(new CatalogResponses<>(List.of(), Map.of(), 0), other))
                .isEqualTo(PieceStatus.UNKNOWN);
    }

    @Test
    void aPieceIsUnendableWhenItsClientIsRevokedAndAHoldKeepsIt() {
        PieceStatusLookup words = new PieceStatusLookup(_ -> new CatalogResponses<>(List.of(), Map.of(), 0));
        TestCluster cluster = TestCluster.create();
        JobRecord held = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        var _ = cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        cluster.apply(new StateCommand.HoldAdd(
                new UUID(8, 8), held.row().map(row -> row.piece()), Optional.empty(), "ada", "case"));
        assertThat(words.retainedRevokedPieces(cluster.state(), Instant.EPOCH)).isEmpty();

        cluster.apply(cluster.pass(Duration.ofHours(1)).revocation(TestCluster.CRIT));
        assertThat(words.retainedRevokedPieces(cluster.state(), Instant.EPOCH))
                .containsExactly(held.pieceHeader().orElseThrow());
    }
}
