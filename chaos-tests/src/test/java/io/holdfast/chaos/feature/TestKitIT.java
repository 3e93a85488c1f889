package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.StoreDifference;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.StatusView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The faults of the test kit have their effect. */
class TestKitIT {
    @Test
    void aStoppedSiteIsReplacedAndStartsAgain() throws Exception {
        try (SmallCluster cluster = new SmallCluster()) {
            UUID backup = cluster.backup();
            cluster.awaitAllProtected();

            cluster.loseLocalSiteAndFailOver();

            cluster.restoresTo(backup, TreeDigest.of(cluster.source), "at-dr");
            cluster.launch.startServer("l1");
            assertThat(cluster.awaitStatus(s -> s.replication().equals("SYNC")).activeSite())
                    .isEqualTo("dr");
        }
    }

    @Test
    void noDataCrossesACutLinkAndBothSitesWork() throws Exception {
        try (SmallCluster cluster = new SmallCluster()) {
            TestCliDriver dr = cluster.holdfast.restrictedTo("d1");
            UUID atLocal;
            UUID atDr;
            try (var _ = cluster.cutLink()) {
                atLocal = cluster.backup();
                cluster.await(dr::status, s -> !s.members().stream().allMatch(StatusView.Member::reachable));
                dr.failover();

                assertThat(StoreDifference.between(cluster.launch.storeFolder("l1"), cluster.launch.storeFolder("d1"))
                                .missingAtSecond())
                        .isGreaterThan(6_000_000);
                assertThat(dr.pieces()).isEmpty();
                atDr = cluster.backup();
                assertThat(cluster.holdfast.restrictedTo("l1").status().role()).isEqualTo("ACTIVE");
            }
            cluster.await(dr::reconcileReport, report -> report.state().equals("DONE"));
            assertThat(dr.pieces()).extracting(PieceView::piece).containsExactlyInAnyOrder(atLocal, atDr);
        }
    }

    @Test
    void theScheduleFollowsTheMovedClock() throws Exception {
        try (SmallCluster cluster = SmallCluster.oneSite()) {
            cluster.launch.clock().advance(Duration.ofDays(1));

            Instant tomorrow = Instant.now().plus(Duration.ofHours(23));
            List<PieceView> backups = cluster.await(
                    cluster.holdfast::pieces,
                    all -> all.stream()
                            .anyMatch(backup ->
                                    Instant.parse(backup.backupTime().iso()).isAfter(tomorrow)));
            assertThat(backups).extracting(PieceView::clientName).containsOnly(SmallCluster.CLIENT);
        }
    }
}
