package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import org.junit.jupiter.api.Test;

class StoreReplicationServiceTest {
    private static final Endpoint STORAGE = Endpoint.parse(TestCluster.STORAGE);
    private final TestCluster cluster = TestCluster.create();

    @Test
    void whatIsNotProtectedYetIsExpectedWhereItsStorageIsServedAtTheOtherSite() {
        JobRecord made = cluster.complete(cluster.backup(TestCluster.CRIT, 1), 3);
        JobRecord _ = cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 2), 3));
        JobRecord _ = cluster.backup(TestCluster.CRIT, 3);
        Endpoint atDr = cluster.lookup().addressAt(STORAGE, Site.DR).orElseThrow();
        assertThat(StoreReplicationService.unreplicatedPieces(cluster.state(), atDr, Site.DR))
                .containsExactly(made.pieceHeader().orElseThrow());
        assertThat(StoreReplicationService.unreplicatedPieces(cluster.state(), STORAGE, Site.DR))
                .isEmpty();
        assertThat(StoreReplicationService.unreplicatedPieces(ClusterState.empty(), atDr, Site.DR))
                .isEmpty();
    }
}
