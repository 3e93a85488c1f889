package io.holdfast.node.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.Polling;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.raft.PromotionEligibilityTracker;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which log a member shows to a promotion, with a real Raft server. */
@Tag("slow")
class SiteSwitchStepsTest {
    private static final Epoch SECOND = new Epoch(2, Site.DR);
    private static final UUID NEXT = RaftGroupSpec.idOf(TestCluster.CLUSTER, SECOND);

    @TempDir
    Path temp;

    private RaftHost raft;
    private SiteAckSender sender;
    private ChannelCache channels;
    private PeerMonitor watch;
    private EpochGuard guard;
    private PromotionEligibilityTracker admission;
    private SiteSwitchSteps actions;

    @BeforeEach
    void start() throws Exception {
        TlsMaterial tls = new TestPki(TestCluster.CLUSTER).of("node", "d1");
        guard = EpochGuard.create(temp.resolve("promise"), TestCluster.FIRST);
        sender = new SiteAckSender("d1", UUID.randomUUID(), guard.max(), _ -> Optional.empty(), _ -> {});
        raft = RaftHost.start(
                "d1",
                RaftStorageIncarnation.readOrCreate(temp.resolve("raft"), UUID::randomUUID),
                temp.resolve("raft"),
                Endpoint.of("127.0.0.1", freePort()),
                tls,
                RaftSettings.LOOPBACK,
                InstantSource.system(),
                why -> {
                    throw new AssertionError(why);
                });
        channels = new ChannelCache(tls);
        watch = new PeerMonitor(
                "d1", Site.DR, TestCluster::mbr, guard::max, channels, (_, _, _) -> {}, InstantSource.system());
        actions = actions();
        admission.admit();
    }

    private SiteSwitchSteps actions() throws IOException {
        admission = PromotionEligibilityTracker.of(temp.resolve("raft"));
        return new SiteSwitchSteps(
                "d1",
                Site.DR,
                TestCluster::mbr,
                guard,
                raft,
                sender,
                watch,
                admission,
                temp.resolve("role.json"),
                temp.resolve("site"));
    }

    @AfterEach
    void end() {
        raft.close();
        watch.close();
        channels.close();
        sender.close();
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress("127.0.0.1", 0));
            return socket.getLocalPort();
        }
    }

    private void seed(UUID lineage, ClusterState state, StateCommand.EpochChange change) throws Exception {
        raft.createLineage(new RaftGroupSpec(lineage, List.of(raft.localMember(true, 1))));
        Polling.seed(raft, lineage, SeedSnapshot.of(state, change));
    }

    private void seedFirst() throws Exception {
        seed(
                TestCluster.LOCAL_LINEAGE,
                TestCluster.create().state(),
                StateCommand.EpochChange.first(TestCluster.FIRST, TestCluster.LOCAL_LINEAGE, "init"));
    }

    /** An interrupted switchover goes on only if its node still knows that it holds the promise. */
    @Test
    void aPromiseThatCannotBeSavedLeavesTheStandingOne() throws Exception {
        actions.persistPromise(SECOND, "d1");
        Files.delete(guard.file());
        Files.createDirectories(guard.file().resolve("in the way"));

        assertThatThrownBy(() -> actions.persistPromise(new Epoch(3, Site.DR), "d2"))
                .isInstanceOf(IOException.class);

        assertThat(actions.promisedTo()).isEqualTo("d1");
    }

    /** The coordinator of the next failover must not find an empty log where a whole one was left. */
    @Test
    void aMemberThatWaitsForItsSeedShowsTheLineageBefore() throws Exception {
        seedFirst();
        assertThat(actions.stateOfLastClosedLineage())
                .as("an open lineage has it")
                .isEmpty();
        actions.closeLineages(NEXT);
        ClusterState left = actions.stateOfLastClosedLineage().orElseThrow();
        raft.joinLineage(new RaftGroupSpec(NEXT, List.of(raft.localMember(true, 1))));
        assertThat(actions.stateOfLastClosedLineage().orElseThrow().hash()).isEqualTo(left.hash());
        assertThat(left.isSeeded()).isTrue();
        assertThat(actions.readTails(SECOND, Set.of("d1")).members()).containsExactly("d1");
        assertThat(actions.newestTail().lineage()).isEqualTo(TestCluster.LOCAL_LINEAGE);
        assertThat(actions.newestTail().materialize().resources()).isNotEmpty();
    }

    /** What follows the seed may fail and be tried again, when the logs that were read are let go. */
    @Test
    void aLineageThatIsSeededIsNotSeededAgain() throws Exception {
        seedFirst();
        actions.readTails(SECOND, Set.of("d1"));
        actions.closeLineages(NEXT);
        raft.createLineage(new RaftGroupSpec(NEXT, List.of(raft.localMember(true, 1))));
        ClusterState seeded = actions.seed(NEXT, SECOND, EpochChangeKind.FORCED, "failover: fire", "ada", 4711);
        assertThat(seeded.epoch()).isEqualTo(SECOND);
        assertThat(seeded.epochs().getLast().change().lastContactMicros()).isEqualTo(4711);
        assertThat(actions.seed(NEXT, SECOND, EpochChangeKind.FORCED, "failover: fire", "ada", 4711)
                        .epoch())
                .isEqualTo(SECOND);
        assertThatThrownBy(() -> actions.seed(NEXT, new Epoch(3, Site.DR), EpochChangeKind.FORCED, "again", "ada", 0))
                .as("nothing was read for it")
                .isInstanceOf(IllegalStateException.class);
    }

    /** The coordinator may belong to an older lineage than the member that it reads. */
    @Test
    void theNewestWholeLineageIsShown() throws Exception {
        seedFirst();
        actions.closeLineages(NEXT);
        seed(
                NEXT,
                actions.newestTail().materialize(),
                actions.newestTail()
                        .seed(SECOND, NEXT, EpochChangeKind.FORCED, "failover: fire", "ada", 0)
                        .change());
        assertThat(actions.newestTail().lineage()).isEqualTo(NEXT);
        actions.closeLineages(new UUID(1, 1));
        assertThat(actions.newestTail().lineage()).isEqualTo(NEXT);
        assertThat(actions.readTails(new Epoch(3, Site.DR), Set.of("d1")).members())
                .containsExactly("d1");
    }

    /** P3: it forked, came back to the lineage that had gone on, and is promoted once more. */
    @Test
    void aMemberThatCameBackShowsTheLineageThatItStandsIn() throws Exception {
        seedFirst();
        LogTail left = actions.newestTail();
        actions.closeLineages(NEXT);
        seed(
                NEXT,
                left.materialize(),
                left.seed(SECOND, NEXT, EpochChangeKind.FORCED, "failover: fire", "ada", 0)
                        .change());
        actions.closeLineages(TestCluster.LOCAL_LINEAGE);
        Epoch third = new Epoch(3, Site.LOCAL);
        new SiteRoleFile(SiteRole.STANDBY, third, TestCluster.LOCAL_LINEAGE).write(temp.resolve("role.json"));
        actions.prepareReopen(TestCluster.LOCAL_LINEAGE);
        raft.joinLineage(new RaftGroupSpec(TestCluster.LOCAL_LINEAGE, List.of(raft.localMember(true, 1))));
        LogTail back = actions.newestTail();
        assertThat(back.lineage()).isEqualTo(TestCluster.LOCAL_LINEAGE);
        assertThat(back.joinedEpoch()).isEqualTo(third);
        assertThat(back.materialize()).isEqualTo(left.materialize());
        actions.closeLineages(new UUID(1, 1));
        assertThat(temp.resolve("site").resolve("tail-" + TestCluster.LOCAL_LINEAGE))
                .exists();
    }

    @Test
    void aMemberWithoutARecordIsNotRead() throws Exception {
        SiteDependencies.Steps.Logs none = actions.readTails(SECOND, Set.of("d1"));
        assertThat(none.members()).isEmpty();
        assertThat(none.summary()).contains("d1 not read: ").contains("has no complete copy of the cluster state");
    }

    /** Its lost storage may have acknowledged what the new one has not got yet. */
    @Test
    void aNewStorageIsNotReadUntilALeaderCountsIt() throws Exception {
        seedFirst();
        Files.writeString(temp.resolve("raft/unadmitted"), "after a restart\n");
        SiteSwitchSteps restarted = actions();
        SiteDependencies.Steps.Logs none = restarted.readTails(SECOND, Set.of("d1"));
        assertThat(none.members()).isEmpty();
        assertThat(none.summary()).contains("Node d1 has lost its log");
        assertThat(restarted.newestTail().rank()).as("it has one").isPresent();
        admission.admit();
        assertThat(restarted.readTails(SECOND, Set.of("d1")).members()).containsExactly("d1");
        assertThat(PromotionEligibilityTracker.of(temp.resolve("raft")).isAdmitted())
                .isTrue();
    }

    /** One that promised later is read besides; nobody is read twice, and a later promotion reads anew. */
    @Test
    void whatWasReadForAnEpochStays() throws Exception {
        seedFirst();
        SiteDependencies.Steps.Logs first = actions.readTails(SECOND, Set.of("d1"));
        assertThat(first.newestEpoch()).isEqualTo(TestCluster.FIRST);
        actions.closeLineages(NEXT);
        assertThat(actions.readTails(SECOND, Set.of())).isEqualTo(first);
        assertThat(actions.readTails(new Epoch(3, Site.DR), Set.of()).members()).isEmpty();
    }
}
