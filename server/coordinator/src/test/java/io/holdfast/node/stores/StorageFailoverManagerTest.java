package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** What is lost with a storage of the active site. */
class StorageFailoverManagerTest {
    private static final Endpoint STORAGE = Endpoint.parse(TestCluster.STORAGE);

    private final TestCluster local = TestCluster.create();
    private final JobRecord job = local.markProtected(local.complete(local.backup(TestCluster.CRIT, 1)));

    private static Map<UUID, ?> atStake(TestCluster cluster, Function<ExpiredPiece, Optional<String>> located) {
        DeviceResource device = cluster.lookup().devices().getFirst();
        return StorageFailoverManager.piecesAtRisk(cluster.state(), device, located);
    }

    private Optional<String> location(ExpiredPiece expiry) {
        return Optional.of(job.row().orElseThrow().location());
    }

    @Test
    void whatTheActiveSiteAloneKeepsGoesWithItsStorage() {
        assertThat(atStake(local, this::location)).isEmpty();
        local.expireAt(Site.LOCAL, job);
        assertThat(atStake(local, this::location)).as("DR keeps it").isEmpty();
        TestCluster dr = local.switchover(new Epoch(2, Site.DR));
        assertThat(atStake(dr, this::location))
                .isEqualTo(Map.of(job.id(), job.pieceHeader().orElseThrow()));
        assertThat(atStake(dr, _ -> Optional.empty())).as("another storage's").isEmpty();
    }

    /** What keeps the storage away while its store misses the piece of one job. */
    private Optional<String> lacks(Site home, JobRecord missing) {
        CatalogRow row = new CatalogRow(
                missing.row().orElseThrow(), missing.pieceHeader().orElseThrow());
        return StorageFailoverManager.describeBlockers(local.state(), List.of(row), Set.of(row.header()), home);
    }

    private JobRecord madeWhileServedAt(Site site) {
        local.apply(new StateCommand.StorageFailover(STORAGE, site, List.of(), "ada", "fire"));
        return local.markProtected(local.complete(local.backup(TestCluster.CRIT, 2)));
    }

    @Test
    void theWayHomeNamesAClientAndWaitsForNothingThatItWroteMeanwhileOnceItIsRevoked() {
        JobRecord flood = madeWhileServedAt(Site.DR);
        assertThat(lacks(Site.LOCAL, flood)).contains("1 of 1 backups: 1 of client crit");

        local.apply(local.revocation(TestCluster.CRIT));

        assertThat(lacks(Site.LOCAL, flood)).isEmpty();
        assertThat(lacks(Site.LOCAL, job))
                .as("its older backups had room there")
                .isPresent();
        local.apply(new StateCommand.StorageFailback(STORAGE, List.of(), "ada"));
        assertThat(StoreRepairService.protectedPieces(local.state(), STORAGE, Site.LOCAL))
                .as("nor is the store called damaged")
                .contains(Set.of(job.pieceHeader().orElseThrow()));
    }

    @Test
    void theStoreOfDrNeedsAllThatIsShownProtected() {
        local.switchover(new Epoch(2, Site.DR));
        JobRecord flood = madeWhileServedAt(Site.LOCAL);
        local.apply(local.revocation(TestCluster.CRIT));
        assertThat(lacks(Site.DR, flood))
                .as("a node of the first release would keep the mark")
                .isPresent();

        local.apply(new StateCommand.DeedsNoted("l1", List.of(), false));
        local.apply(local.revocation(TestCluster.CRIT));

        assertThat(local.job(flood.id()).isProtected()).isFalse();
        assertThat(lacks(Site.DR, flood)).isEmpty();
        assertThat(lacks(Site.DR, job)).isPresent();
        Endpoint atDr = local.lookup().addressAt(STORAGE, Site.DR).orElseThrow();
        assertThat(StoreRepairService.sitePieces(local.state(), atDr, Site.DR))
                .containsExactly(job.pieceHeader().orElseThrow());
    }

    @Test
    void aPoolWhoseMemberLeavesDoesNotMissWhatARevokedClientWroteAtDr() {
        var _ = madeWhileServedAt(Site.DR);
        var _ = local.complete(local.backup(TestCluster.CRIT, 3));
        assertThat(StoreRepairService.sitePieces(local.state(), STORAGE, Site.LOCAL))
                .hasSize(3);
        local.apply(local.revocation(TestCluster.CRIT));
        assertThat(StoreRepairService.sitePieces(local.state(), STORAGE, Site.LOCAL))
                .containsExactly(job.pieceHeader().orElseThrow());
    }

    @Test
    void aLostPieceOfAForgottenJobIsKnownByItsExpiry() {
        JobRecord forgotten = local.complete(local.backup(TestCluster.CRIT, 2));
        UUID unknown = new UUID(0x10b, 77);
        local.apply(new StateCommand.Expire(
                List.of(new StateCommand.Expiring(
                        new UUID(0x91ece, 77), TestCluster.chunkId(77), TestCluster.CRIT, Optional.of(unknown), "old")),
                "retention",
                Optional.of(Site.LOCAL)));
        assertThat(StorageFailoverManager.headersByJob(local.state(), List.of(forgotten.id(), unknown)))
                .isEqualTo(Map.of(
                        forgotten.id(), forgotten.pieceHeader().orElseThrow(), unknown, TestCluster.chunkId(77)));
        assertThat(StorageFailoverManager.isLost(local.state(), TestCluster.chunkId(77)))
                .isFalse();
        local.apply(new StateCommand.StorageFailover(
                Endpoint.parse(TestCluster.STORAGE), Site.DR, List.of(unknown), "a", "r"));
        assertThat(StorageFailoverManager.isLost(local.state(), TestCluster.chunkId(77)))
                .isTrue();
    }
}
