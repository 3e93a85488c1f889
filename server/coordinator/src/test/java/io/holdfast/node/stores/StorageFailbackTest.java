package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Requests;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.RealSites;
import io.holdfast.node.state.RealSites.Piece;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DR is active and its storage comes home: real stores, catalogs and record. */
@Tag("slow")
class StorageFailbackTest {
    private static final Requests.StorageMove HOME = new Requests.StorageMove("disk", false, "ada", "");

    @TempDir
    Path temp;

    private RealSites sites;

    @BeforeEach
    void loseTheStoreOfDr() throws IOException {
        sites = new RealSites(temp);
        sites.cluster.switchover(new Epoch(2, Site.DR));
        sites.cluster.apply(
                new StateCommand.StorageFailover(sites.local.storage(), Site.LOCAL, List.of(), "ada", "fire"));
    }

    @AfterEach
    void end() throws IOException {
        sites.close();
    }

    @Test
    void aRevocationEndsTheWaitAndNothingIsProtectedBeforeDrHasIt() throws Exception {
        Piece flood = sites.completed(1);
        Piece forgotten = sites.ofNoJob(TestCluster.CRIT, 2);
        sites.cluster.apply(new StateCommand.ProtectedMark(flood.header().job()));
        sites.local.stores(flood, forgotten).lists(flood, forgotten);
        sites.dr.lists(flood, forgotten);
        RaftClusterStateStore log = sites.lead();
        NodeRpcClients peers = sites.peers();
        StorageFailoverManager moves = new StorageFailoverManager(log, peers);
        assertThatThrownBy(() -> moves.failback(HOME)).hasMessageContaining("2 of client crit");

        log.submit(sites.cluster.pass(Duration.ofHours(1)).revocation(TestCluster.CRIT));

        assertThat(moves.failback(HOME).servedAt()).isEqualTo("dr");
        assertThat(log.state().unprotectedPieces()).hasSize(2);
    }

    @Test
    void aPoolWhoseMembersHaveNotLookedForTheirSharesKeepsItAway() throws Exception {
        PoolResource pool = PoolResource.of(new PoolMap.Member("d1", sites.dr.storage()))
                .wish(
                        List.of(
                                new PoolMap.Member("d1", sites.dr.storage()),
                                new PoolMap.Member("l1", sites.local.storage())),
                        PoolMap.RENDEZVOUS)
                .switched()
                .drained();
        sites.cluster.put(pool.toResource(new UUID(0x9001, 1)));
        StorageFailoverManager moves = new StorageFailoverManager(sites.lead(), sites.peers());
        assertThatThrownBy(() -> moves.failback(HOME))
                .hasMessageContaining("storage d1 of the pool, which does not have all of its share");
    }
}
