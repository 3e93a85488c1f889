package io.holdfast.replication.state;

import static io.holdfast.replication.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the record makes of a site that comes or goes. */
@Tag("slow")
class MbrRevisionRulesTest {
    private static final List<NodeAddress> DR =
            List.of(new NodeAddress("d1", "dr.example", 1, 2, 3, Set.of("backup-server", "storage")));
    private static final List<NodeAddress> WITNESS =
            List.of(new NodeAddress("w1", "w.example", 1, 2, 3, Set.of("witness")));
    private static final StateCommand SYNC =
            new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, 1, 1));

    private ClusterState state = ClusterState.empty();
    private long index;

    @BeforeEach
    void oneSite() {
        done(StateCommand.EpochChange.first(Samples.FIRST, Samples.LINEAGE, "init"));
        done(new StateCommand.PutMbr(Samples.mbr().withSite(Site.DR, List.of())));
        done(new StateCommand.PutResource(
                new DeviceResource("disk", "l.example", Endpoint.parse("l.example:6543"), "/mtree").toResource(id(3)),
                StateCommand.MUST_NOT_EXIST));
        done(new StateCommand.PutResource(
                new CatalogResource("main", Endpoint.parse("l.example:9873"), false).toResource(id(4)),
                StateCommand.MUST_NOT_EXIST));
        done(Samples.opened(20));
        done(Samples.completed(20));
    }

    private CommandReply apply(StateCommand command) {
        CommandEntry entry =
                new CommandEntry(UUID.randomUUID(), state.isSeeded() ? state.epoch() : Samples.FIRST, ++index, command);
        LogEntryResult applied = state.apply(entry, index);
        state = applied.state();
        return applied.reply();
    }

    private void done(StateCommand command) {
        assertThat(apply(command)).isInstanceOf(CommandReply.Done.class);
    }

    private String refused(StateCommand command) {
        return ((CommandReply.Refused) apply(command)).message();
    }

    private StateCommand with(Site site, List<NodeAddress> nodes) {
        return new StateCommand.PutMbr(state.mbr().orElseThrow().withSite(site, nodes));
    }

    private StateCommand leaving(Site site) {
        return new StateCommand.PutMbr(state.mbr().orElseThrow().withLeaving(site));
    }

    @Test
    void drBringsItsRowsAndTakesThemAndAllProtectionAway() {
        var before = state.resources();
        done(with(Site.DR, DR));
        assertThat(state.resources(Resource.Type.REPLICATION))
                .map(r -> ReplicationResource.of(r.resource()).remote().toString())
                .containsExactly("dr.example", "dr.example:6543", "dr.example:9873");
        assertThat(state.hasSyncedDr()).isFalse();
        done(new StateCommand.ProtectedMark(id(20)));
        done(SYNC);
        assertThat(state.hasSyncedDr()).isTrue();

        done(leaving(Site.DR));
        assertThat(refused(Samples.expireAt(20, Site.LOCAL))).contains("being removed");
        done(with(Site.DR, List.of()));
        assertThat(state.resources()).isEqualTo(before);
        assertThat(state.unprotectedPieces()).hasSize(1);
        ClusterStateProperties.assertListed(state);
        assertThat(state.replicationStatus().mode()).isEqualTo(ReplicationStatus.Mode.ASYNC);
    }

    @Test
    void ofTwoChangesAtOnceOneIsRefused() {
        StateCommand second = with(Site.DR, DR);
        done(with(Site.DR, DR));
        assertThat(refused(second)).contains("changed meanwhile");
    }

    @Test
    void whatNeedsTwoSitesIsRefusedWithOneAndKeepsTheSecond() {
        StateCommand protection = new StateCommand.SetAckPolicy(AckPolicy.PROTECTION, "ada", "");
        assertThat(refused(protection)).contains("one site");
        assertThat(refused(with(Site.WITNESS, WITNESS))).contains("two sites");
        done(with(Site.DR, DR));
        done(SYNC);
        done(protection);
        assertThat(refused(leaving(Site.DR))).contains("ack policy");
        done(with(Site.WITNESS, WITNESS));
        assertThat(refused(leaving(Site.DR))).contains("witness");
    }

    @Test
    void whatDrAloneKeepsHoldsItUntilItIsDeclaredLost() {
        done(with(Site.DR, DR));
        done(new StateCommand.ProtectedMark(id(20)));
        done(Samples.expireAt(20, Site.LOCAL));
        assertThat(refused(leaving(Site.DR))).contains("alone keeps 1 data piece");
        done(new StateCommand.AbandonSite(Site.DR, "ada", "burnt down"));
        done(leaving(Site.DR));
        done(with(Site.DR, List.of()));
        assertThat(state.expiries()).singleElement().matches(ExpiredPiece::isExpiredEverywhere);
        assertThat(state.unprotectedPieces())
                .as("what the next DR site would wait for")
                .isEmpty();
    }

    @Test
    void withOneSitePiecesThatAreKeptHoldNoLaterJob() {
        for (int job = 100; job < ClusterState.MAX_JOBS + 1_000; job++) {
            done(Samples.opened(job));
            done(job < 200 ? Samples.completed(job) : Samples.checkpointed(job));
        }
        assertThat(state.unprotectedPieces().size()).isEqualTo(101);
        assertThat(state.jobs().size()).isLessThan(ClusterState.MAX_JOBS + 101);
        ClusterStateProperties.assertListed(state);
    }

    @Test
    void aNodeMovesOnlyWhereEachSiteHasOne() {
        done(with(Site.DR, DR));
        Mbr two = state.mbr().orElseThrow();
        NodeAddress first = two.nodes(Site.LOCAL).getFirst();
        Mbr small = two.withSite(Site.LOCAL, List.of(first));
        assertThat(NodeMoveRules.refusal(small, "d1", "new.example")).isEmpty();

        Mbr moved = small.withHost("d1", "new.example");
        assertThat(NodeMoveRules.refusal(moved, "d1", "dr.example")).as("back").isEmpty();
        assertThat(why(moved, first.id(), "dr.example")).contains("host of node d1");
        assertThat(why(moved, first.id(), "new.example")).contains("host of node d1");
        assertThat(why(small, "d9", "x.example")).contains("does not list");
        assertThat(why(small.withSite(Site.WITNESS, WITNESS), "d1", "x.example"))
                .contains("witness");
        assertThat(why(small.withLeaving(Site.DR), "d1", "x.example")).contains("being removed");
        assertThat(why(
                        small.withSite(Site.LOCAL, List.of(first, first.storageBeside("l4", "s.example"))),
                        "d1",
                        "x.example"))
                .contains("one node per site");
    }

    private static String why(Mbr mbr, String node, String host) {
        return NodeMoveRules.refusal(mbr, node, host).orElseThrow().why();
    }

    @Test
    void aMoveChangesNoResourceAndOutlivesASnapshot() {
        done(with(Site.DR, DR));
        var before = state.resources();
        for (String host : List.of("b.example", "c.example", "dr.example")) {
            done(new StateCommand.PutMbr(state.mbr().orElseThrow().withHost("d1", host)));
        }
        ClusterState read = ClusterState.parse(state.toBytes());
        assertThat(read.resources()).isEqualTo(before);
        assertThat(read.mbr().orElseThrow().node("d1").orElseThrow().formerHosts())
                .containsExactly("b.example", "c.example");
    }
}
