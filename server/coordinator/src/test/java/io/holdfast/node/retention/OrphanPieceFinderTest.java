package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class OrphanPieceFinderTest {
    private final TestCluster cluster = TestCluster.create();
    private final JobRecord known = cluster.complete(cluster.backup(TestCluster.CRIT, 1));

    /** Another frame of the piece that was reported. */
    private PieceHeader frame(UUID job, boolean part) {
        ClientKeys keys = TestCluster.keys(TestCluster.CRIT);
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            return PieceHeader.seal(
                    known.row().orElseThrow(),
                    job,
                    part,
                    Chunking.DEFAULT,
                    sealer.node(new byte[1], List.of()).reference(),
                    keys);
        }
    }

    private List<StateCommand.Expiring> toEnd(PieceHeader... found) {
        return OrphanPieceFinder.expirableOrphans(List.of(found), cluster.state(), cluster.now(), "left");
    }

    @Test
    void onlyWholePiecesOfForgottenJobsEndAndEachOnce() {
        PieceHeader left = frame(TestCluster.jobId(7), false);
        List<StateCommand.Expiring> ended = toEnd(frame(known.id(), false), frame(TestCluster.jobId(7), true), left);
        assertThat(ended).extracting(StateCommand.Expiring::header).containsExactly(left.id());

        cluster.apply(new StateCommand.Expire(ended, "ada"));
        assertThat(toEnd(left)).isEmpty();
        assertThat(cluster.state().expiry(left.record().piece()))
                .as("the reported one")
                .isEmpty();
        assertThat(cluster.job(known.id()).isExpired()).isFalse();
    }

    @Test
    void whatTheLostSiteMayStillHandOverStays() {
        ClusterState forced = cluster.failover(new Epoch(2, Site.DR)).state();
        assertThat(OrphanPieceFinder.expirableOrphans(
                        List.of(frame(TestCluster.jobId(7), false)), forced, cluster.now(), "left"))
                .isEmpty();
    }

    @Test
    void noCatalogIsWaitedFor() {
        cluster.apply(new StateCommand.Expire(toEnd(frame(TestCluster.jobId(7), false)), "ada"));
        List<ExpiredPiece> expiries = cluster.state().expiries();
        TombstoneWriter tombstones = new TombstoneWriter(null, null); // it must ask nobody
        tombstones.writeTombstones(cluster.lookup(), expiries);
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            assertThat(tombstones.hasTombstone(site, expiries.getFirst().piece()))
                    .isTrue();
        }
    }
}
