package io.holdfast.node.service.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.VerificationView;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoreVerifyServiceTest {
    private final TestCluster cluster = TestCluster.create();

    /** An agent may name any piece as what its failed backup had sent. */
    @Test
    void aPieceIsItsMakersWhateverAnotherClaims() {
        JobRecord made = cluster.complete(cluster.backup(TestCluster.CRIT, 1), 3);
        ChunkId piece = made.pieceHeader().orElseThrow();
        JobRecord claims = cluster.backup(TestCluster.NONCRIT, 2);
        cluster.apply(new StateCommand.JobEnded(
                claims.id(),
                JobState.FAILED,
                Optional.empty(),
                Optional.of(piece),
                JobTotals.NONE,
                "interrupted",
                Optional.empty()));

        assertThat(StoreVerifyService.describeBackups(cluster.lookup(), List.of(piece)))
                .extracting(VerificationView.Piece::piece)
                .containsExactly(made.row().orElseThrow().piece());
    }

    @Test
    void aStoreThatLacksProvenPiecesIsNotWholeAndIsWaitedFor() {
        VerificationView.Store read = new VerificationView.Store("dr", "host:1", true, 66, 9, 9, 0, 0, List.of(), null);

        assertThat(StoreVerifyService.withMissing(read, 0).whole()).isTrue();
        VerificationView.Store behind = StoreVerifyService.withMissing(read, 2);
        assertThat(behind.whole()).isFalse();
        assertThat(behind.ended()).isFalse();
        assertThat(behind.problem()).contains("lacks 2");
    }
}
