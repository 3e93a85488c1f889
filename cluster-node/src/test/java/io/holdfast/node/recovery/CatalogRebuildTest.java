package io.holdfast.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.node.cli.Findings;
import io.holdfast.node.cli.FindingsTest;
import io.holdfast.node.record.RealSites;
import io.holdfast.node.record.RealSites.Piece;
import io.holdfast.node.record.TestCluster;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.Expiry;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class CatalogRebuildTest {
    @TempDir Path temp;

    private static List<Command.Expiring> unlisted(Piece piece) {
        ChunkId header = piece.row().header();
        return List.of(
                new Command.Expiring(
                        Expiry.ofUnlisted(header),
                        header,
                        TestCluster.CRIT,
                        Optional.empty(),
                        "left"));
    }

    @Test
    void anEndedFrameGetsNoRowAndTakesNoneFromTheBackupOfItsJob() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            Piece twin = sites.ofNoJob(TestCluster.CRIT, 1);
            Piece backup = sites.ofNoJob(TestCluster.CRIT, 1);
            Piece ending = sites.ofNoJob(TestCluster.CRIT, 2);
            sites.local.stores(twin, backup, ending).store().close();
            sites.cluster
                    .apply(new Command.Expire(unlisted(twin), "ada"))
                    .apply(
                            new Command.EndLater(
                                    unlisted(ending),
                                    Optional.empty(),
                                    Long.MAX_VALUE,
                                    "ada",
                                    "left"));
            Findings findings = FindingsTest.unheard();

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                new CatalogRebuild(store, "l1", sites.cluster.state(), findings)
                        .into(sites.local.catalog(), _ -> true, _ -> true);
            }

            assertThat(
                            sites.local
                                    .catalog()
                                    .list(CatalogFilter.all(), Optional.empty(), 9)
                                    .pieces())
                    .extracting(piece -> piece.row().header())
                    .containsExactly(backup.row().header());
            assertThat(findings.isClean()).as("it tells of what can be taken back").isFalse();
        }
    }

    @Test
    void ofTwoWholePiecesOfOneJobTheFirstGetsTheRowAndOthersGetTheirs() throws Exception {
        try (RealSites sites = new RealSites(temp)) {
            Piece first = sites.ofNoJob(TestCluster.CRIT, 1);
            Piece other = sites.ofNoJob(TestCluster.CRIT, 2);
            sites.local.stores(first, sites.ofNoJob(TestCluster.CRIT, 1), other).store().close();
            Findings findings = FindingsTest.unheard();

            try (StoreReader store = new StoreReader(sites.local.folder())) {
                new CatalogRebuild(store, "l1", sites.cluster.state(), findings)
                        .into(sites.local.catalog(), _ -> true, _ -> true);
            }

            assertThat(
                            sites.local
                                    .catalog()
                                    .list(CatalogFilter.all(), Optional.empty(), 9)
                                    .pieces())
                    .extracting(piece -> piece.row().header())
                    .containsExactlyInAnyOrder(first.row().header(), other.row().header());
            assertThat(findings.isClean()).isTrue();
            assertThat(FindingsTest.text(findings))
                    .contains("piece " + first.row().piece() + " of client crit");
        }
    }
}
