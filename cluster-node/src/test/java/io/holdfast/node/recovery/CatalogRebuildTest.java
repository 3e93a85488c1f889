package io.holdfast.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.node.cli.TestFindings;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.RealSites;
import io.holdfast.node.state.RealSites.Piece;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.stores.Checkpoints;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Uuid7;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class CatalogRebuildTest {
    @TempDir
    Path temp;

    private static List<StateCommand.Expiring> unlisted(Piece piece) {
        ChunkId header = piece.row().header();
        return List.of(new StateCommand.Expiring(
                ExpiredPiece.unlistedId(header), header, TestCluster.CRIT, Optional.empty(), "left"));
    }

    @Test
    void anEndedFrameGetsNoRowAndTakesNoneFromTheBackupOfItsJob() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            Piece twin = sites.ofNoJob(TestCluster.CRIT, 1);
            Piece backup = sites.ofNoJob(TestCluster.CRIT, 1);
            Piece ending = sites.ofNoJob(TestCluster.CRIT, 2);
            sites.local.stores(twin, backup, ending).store().close();
            sites.cluster
                    .apply(new StateCommand.Expire(unlisted(twin), "ada"))
                    .apply(new StateCommand.EndLater(
                            unlisted(ending), Optional.empty(), Long.MAX_VALUE, "ada", "left"));
            RecoveryReport findings = TestFindings.unheard();

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                new CatalogRebuild(store, "l1", sites.cluster.state(), findings)
                        .rebuildInto(sites.local.catalog(), _ -> true, _ -> true);
            }

            assertThat(sites.local
                            .catalog()
                            .list(CatalogFilter.all(), Optional.empty(), 9)
                            .pieces())
                    .extracting(piece -> piece.row().header())
                    .containsExactly(backup.row().header());
            assertThat(findings.isClean())
                    .as("it tells of what can be taken back")
                    .isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"running", "failed", "unknown"})
    void ofAnUnfinishedWalJobOnlyTheLastCheckpointBecomesABackup(String job) throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            TestCluster cluster = sites.cluster;
            ClusterState before = cluster.state();
            UUID id = Uuid7.of(cluster.now() / 1000, new Random(1));
            JobRecord open = cluster.open(
                    JobPlanner.backup(
                            cluster.lookup(),
                            cluster.lookup().client("crit"),
                            "pgwal://main",
                            id,
                            JobPlanner.pieceIdFor(id)),
                    "backup",
                    TestCluster.CRIT,
                    Continuous.LEVEL);
            CatalogRecord row = JobPlanner.catalogRow(cluster.lookup(), open, 0, Map.of());
            Piece[] checkpoints = Stream.of(10, 30, 20)
                    .map(size -> RealSites.piece(
                            id,
                            new CatalogRecord(
                                    Continuous.checkpointId(row.piece(), "root" + size),
                                    row.client(),
                                    row.clientName(),
                                    row.dataPiece(),
                                    row.type(),
                                    row.owner(),
                                    row.location(),
                                    row.backupTimeMicros(),
                                    row.expiryMicros(),
                                    size,
                                    row.originCatalog(),
                                    row.optional())))
                    .toArray(Piece[]::new);
            sites.local.stores(checkpoints).store().close();
            if (job.equals("failed")) {
                cluster.end(open, JobState.FAILED, "cut off");
            }
            ClusterState saved = job.equals("unknown") ? before : cluster.state();
            RecoveryReport findings = TestFindings.unheard();
            StateRollForward forward = new StateRollForward(
                    LogTail.of(TestCluster.LOCAL_LINEAGE, 1, 1000, saved, List.of()),
                    Instant.ofEpochMilli(cluster.now() / 1000),
                    UUID::randomUUID,
                    findings::addProblem);

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                new CatalogRebuild(store, "l1", saved, findings)
                        .rebuildInto(sites.local.catalog(), _ -> true, forward::addBackup);
            }

            CatalogRow last = Checkpoints.row(checkpoints[1].header());
            assertThat(findings.isClean()).as(TestFindings.text(findings)).isTrue();
            assertThat(sites.local
                            .catalog()
                            .list(CatalogFilter.all(), Optional.empty(), 9)
                            .pieces())
                    .extracting(piece -> piece.row())
                    .containsExactly(last);
            assertThat(JobPlanner.findBackupJob(forward.state(), last.piece())).isPresent();
        }
    }

    private static boolean isFitToMerge(RealSites sites) throws Exception {
        try (StoreReader store = new StoreReader(sites.local.folder())) {
            RecoveryReport findings = TestFindings.unheard();
            CatalogRebuild rebuild = new CatalogRebuild(store, "l1", sites.cluster.state(), findings);
            rebuild.rebuildInto(sites.local.catalog(), _ -> true, _ -> true);
            assertThat(TestFindings.text(findings)).contains("lacks chunks in this store");
            return rebuild.hasAllExpectedBackups();
        }
    }

    /** As the last member of a pool may. */
    private static void keepsHollow(RealSites sites, Piece piece) throws Exception {
        sites.local.store().frames(UUID.randomUUID()).appendPiece(piece.header().frame());
        sites.local.store().close();
    }

    @Test
    void aHollowPieceKeepsARecordFromBeingMergedUntilItsClientIsRevoked() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            keepsHollow(sites, sites.completed(1));
            assertThat(isFitToMerge(sites)).isFalse();
            sites.cluster.apply(sites.cluster.revocation(TestCluster.CRIT));
            assertThat(isFitToMerge(sites)).isTrue();
        }
    }

    @Test
    void whatIsEndedOfARevokedClientIsNotWalked() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            Piece his = sites.completed(1);
            keepsHollow(sites, his);
            var ended = new StateCommand.Expiring(
                    his.row().piece(), his.row().header(), TestCluster.CRIT, Optional.empty(), "stolen");
            sites.cluster
                    .apply(sites.cluster.revocation(TestCluster.CRIT))
                    .apply(new StateCommand.EndLater(
                            List.of(ended), Optional.empty(), Long.MAX_VALUE, "ada", "stolen"));
            RecoveryReport findings = TestFindings.unheard();

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                new CatalogRebuild(store, "l1", sites.cluster.state(), findings)
                        .rebuildInto(sites.local.catalog(), _ -> true, _ -> true);
            }

            assertThat(TestFindings.text(findings)).contains("was not verified").doesNotContain("lacks chunks");
        }
    }

    @Test
    void aHollowPieceKeepsARecordFromBeingMergedUntilItsJobIsForgotten() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            Piece piece = sites.ofNoJob(TestCluster.CRIT, 1);
            keepsHollow(sites, piece);
            assertThat(isFitToMerge(sites)).isFalse();
            for (int n = 2; n < ClusterState.MAX_JOBS + 9; n++) {
                var _ = sites.cluster.end(sites.cluster.backup(TestCluster.NONCRIT, n), JobState.FAILED, "no");
            }
            assertThat(sites.cluster.state().isJobDropped(piece.header().job())).isTrue();
            assertThat(isFitToMerge(sites)).isTrue();
        }
    }

    @Test
    void ofTwoWholePiecesOfOneJobTheFirstGetsTheRowAndOthersGetTheirs() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            Piece first = sites.ofNoJob(TestCluster.CRIT, 1);
            Piece other = sites.ofNoJob(TestCluster.CRIT, 2);
            sites.local
                    .stores(first, sites.ofNoJob(TestCluster.CRIT, 1), other)
                    .store()
                    .close();
            RecoveryReport findings = TestFindings.unheard();

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                new CatalogRebuild(store, "l1", sites.cluster.state(), findings)
                        .rebuildInto(sites.local.catalog(), _ -> true, _ -> true);
            }

            assertThat(sites.local
                            .catalog()
                            .list(CatalogFilter.all(), Optional.empty(), 9)
                            .pieces())
                    .extracting(piece -> piece.row().header())
                    .containsExactlyInAnyOrder(first.row().header(), other.row().header());
            assertThat(findings.isClean()).isTrue();
            assertThat(TestFindings.text(findings))
                    .contains("backup " + first.row().piece() + " of client crit");
        }
    }

    @Test
    void aClientWhoseTimeIsOverGetsItsRowsAndIsNamed() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            sites.local.stores(sites.ofNoJob(TestCluster.CRIT, 1)).store().close();
            RecoveryReport findings = TestFindings.unheard();

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                var rebuild = new CatalogRebuild(store, "l1", sites.cluster.state(), findings);
                rebuild.withVerifyTimeout(Duration.ZERO).rebuildInto(sites.local.catalog(), _ -> true, _ -> true);
                assertThat(rebuild.hasAllExpectedBackups()).isFalse();
            }

            assertThat(TestFindings.text(findings)).contains("takes long: crit", "got 1 rows");
        }
    }
}
