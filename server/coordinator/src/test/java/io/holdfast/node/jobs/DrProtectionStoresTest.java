package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.RealSites;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DrProtectionStoresTest {
    @TempDir
    Path temp;

    @Test
    void aRevokedClientsPieceMustBeAtTheActiveSiteToo() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            RealSites.Piece piece = sites.completed(1);
            sites.cluster.apply(sites.cluster.revocation(TestCluster.CRIT));
            sites.dr.stores(piece);
            DrProtectionRecorder marker = new DrProtectionRecorder(sites.lead(), sites.peers(), () -> false);
            List<JobRecord> waiting = sites.cluster.state().unprotectedPieces();

            assertThat(marker.storedAtBothSites(sites.cluster.lookup(), waiting))
                    .isEmpty();
            sites.local.stores(piece);
            assertThat(marker.storedAtBothSites(sites.cluster.lookup(), waiting))
                    .hasSize(1);
        }
    }
}
