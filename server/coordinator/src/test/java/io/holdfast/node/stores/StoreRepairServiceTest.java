package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.ship.StoreScrubber;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolMap.Member;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StoreRepairServiceTest {
    private static final Endpoint STORAGE = Endpoint.parse(TestCluster.STORAGE);
    private final TestCluster cluster = TestCluster.create();

    private JobRecord protectedPiece(int number) {
        return cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, number), 3));
    }

    private Optional<Set<ChunkId>> proven(Endpoint storage, Site site) {
        return StoreRepairService.protectedPieces(cluster.state(), storage, site);
    }

    @Test
    void theRecordProvesWhatBothSitesHadAndNoneHasLetGo() {
        JobRecord kept = protectedPiece(1);
        cluster.expireAt(Site.DR, protectedPiece(2));
        JobRecord _ = cluster.complete(cluster.backup(TestCluster.CRIT, 3), 3);
        JobRecord forgotten = protectedPiece(4);
        cluster.expire(forgotten)
                .apply(new StateCommand.ExpirySettled(
                        List.of(forgotten.row().orElseThrow().piece())));

        assertThat(proven(STORAGE, Site.LOCAL))
                .contains(Set.of(kept.pieceHeader().orElseThrow()));
        Endpoint atDr = cluster.lookup().addressAt(STORAGE, Site.DR).orElseThrow();
        assertThat(proven(atDr, Site.DR)).contains(Set.of(kept.pieceHeader().orElseThrow()));
        assertThat(proven(Endpoint.parse("127.9.9.9:1"), Site.DR)).contains(Set.of());
    }

    @Test
    void theSiteThatHasMadeAPieceShouldHaveItBeforeItIsProtected() {
        ChunkId both = protectedPiece(1).pieceHeader().orElseThrow();
        ChunkId made = cluster.complete(cluster.backup(TestCluster.CRIT, 2), 3)
                .pieceHeader()
                .orElseThrow();
        Endpoint atDr = cluster.lookup().addressAt(STORAGE, Site.DR).orElseThrow();
        assertThat(StoreRepairService.sitePieces(cluster.state(), STORAGE, Site.LOCAL))
                .containsOnly(both, made);
        assertThat(StoreRepairService.sitePieces(cluster.state(), atDr, Site.DR))
                .containsOnly(both);
    }

    @Test
    void nothingIsExpectedOfAMemberThatLeavesItsPool() {
        ChunkId piece = protectedPiece(1).pieceHeader().orElseThrow();
        Member stays = new Member("l1", STORAGE);
        Member leaves = new Member("l4", Endpoint.parse("127.10.11.48:6543"));
        PoolResource shrinking = PoolResource.of(stays)
                .wish(List.of(stays, leaves), PoolMap.RENDEZVOUS)
                .switched()
                .wish(List.of(stays), PoolMap.RENDEZVOUS);
        cluster.put(shrinking.toResource(new UUID(9, 9)));
        assertThat(proven(leaves.endpoint(), Site.LOCAL)).contains(Set.of(piece));

        cluster.put(shrinking.switched().toResource(new UUID(9, 9)));
        assertThat(proven(leaves.endpoint(), Site.LOCAL)).contains(Set.of());
        assertThat(StoreRepairService.expectedPieces(cluster.state(), leaves.endpoint(), Site.LOCAL, new UUID(1, 1)))
                .isEmpty();
        assertThat(proven(STORAGE, Site.LOCAL)).contains(Set.of(piece));
    }

    @Test
    void withoutARecordNothingIsKnown() {
        assertThat(StoreRepairService.protectedPieces(ClusterState.empty(), STORAGE, Site.LOCAL))
                .isEmpty();
    }

    @Test
    void whatIsWrongIsOneSentenceWithWhatToDo() {
        ChunkId id = ChunkId.of(new byte[32]);
        assertThat(StoreRepairService.describeDamage(
                        new StoreScrubber.Report(Instant.EPOCH, 9, 0, 0, Map.of(), Optional.empty())))
                .isEmpty();
        assertThat(StoreRepairService.describeDamage(
                        new StoreScrubber.Report(Instant.EPOCH, 0, 2, 0, Map.of(), Optional.empty())))
                .singleElement()
                .asString()
                .contains("2 chunks are damaged", "being repaired");
        assertThat(StoreRepairService.describeDamage(
                        new StoreScrubber.Report(Instant.EPOCH, 0, 1, 0, Map.of(id, "damaged"), Optional.empty())))
                .singleElement()
                .asString()
                .contains("damaged at both sites", id.toString(), "The next backup");
    }

    @Test
    void withoutARecordNoStoreIsVerified() {
        assertThatThrownBy(() ->
                        StoreRepairService.expectedPieces(ClusterState.empty(), STORAGE, Site.LOCAL, new UUID(1, 1)))
                .hasMessageContaining("cluster state");
    }
}
