package io.holdfast.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.Waits;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real group adopts a node that stalls while it writes, so the leader gives up and sends its log again. */
@Tag("slow")
class SlowFollowerTest {
    private static final Epoch EPOCH = new Epoch(1, Site.LOCAL);
    private static final UUID LINEAGE = RaftGroupSpec.idOf(TestNode.CLUSTER, EPOCH);
    private static final String LOG_WRITER = "SegmentedRaftLogWorker.runWorker";
    private static final String RECEIVED = "RaftServerImpl.appendEntries";

    private final Map<String, TestNode> nodes = TestNode.cluster();
    private final CompletableFuture<Void> diskWorks = new CompletableFuture<>();
    private final AtomicInteger timesSent = new AtomicInteger();
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicBoolean stalled = new AtomicBoolean();
    private TestNode leader;
    private TestNode follower;
    private CompletableFuture<Void> adoption = CompletableFuture.completedFuture(null);
    private long began;

    @BeforeEach
    void beginAdoption(@TempDir Path base) throws Exception {
        leader = new TestNode("l1", Site.LOCAL, base, "127.10.11.44", RaftSettings.LOOPBACK, nodes).start(EPOCH);
        follower = new TestNode("d1", Site.DR, base, "127.50.4.4", RaftSettings.LOOPBACK, nodes).start(EPOCH);
        RaftMember joining = follower.member(false, 0);
        leader.host.createLineage(new RaftGroupSpec(LINEAGE, List.of(leader.member(true, 1))));
        leader.host.seed(
                LINEAGE, SeedSnapshot.of(ClusterState.empty(), StateCommand.EpochChange.first(EPOCH, LINEAGE, "x")));
        CodeInjectionForTesting.put(LOG_WRITER, (_, _, _) -> {
            diskWorks.join();
            return true;
        });
        CodeInjectionForTesting.put(RECEIVED, (_, _, sent) -> {
            requests.incrementAndGet();
            if (sent[sent.length - 1] instanceof AppendEntriesRequestProto request
                    && request.getEntriesCount() > 0
                    && request.getEntries(0).getIndex() == 0) {
                timesSent.incrementAndGet();
            } else if (timesSent.get() > 0 && !stalled.getAndSet(true)) {
                diskWorks.join(); // the first stream falls silent after its first batch
            }
            return true;
        });
        follower.host.joinLineage(new RaftGroupSpec(LINEAGE, List.of(leader.member(true, 1), joining)));
        began = System.nanoTime();
        await(stalled::get);
    }

    @AfterEach
    void stop() {
        diskWorks.complete(null);
        CodeInjectionForTesting.remove(LOG_WRITER);
        CodeInjectionForTesting.remove(RECEIVED);
        nodes.values().forEach(TestNode::close);
    }

    @Test
    void aLongerBatchIsAppendedInFull() throws Exception {
        for (int i = 0; i < 3; i++) {
            RaftHost.await(leader.host.submit(
                    LINEAGE, EPOCH, new StateCommand.AuditNote("a", "b", "" + i), UUID.randomUUID()));
        }
        awaitResend();
        assertCatchesUp();
    }

    @Test
    void aRepeatedBatchIsNotAcknowledgedBeforeItIsOnDisk() throws Exception {
        awaitResend();
        assertThat(Duration.ofNanos(System.nanoTime() - began))
                .as("the leader's patience with a silent node")
                .isGreaterThan(RaftSettings.LOOPBACK.electionMax().multipliedBy(10));
        assertCatchesUp();
    }

    @Test
    void theAdoptionOfANodeThatStaysSilentIsGivenUp() {
        CodeInjectionForTesting.put(RECEIVED, (_, _, _) -> {
            diskWorks.join();
            return true;
        });
        assertThatThrownBy(adoption::get).hasMessageContaining("could not be changed");
    }

    private void awaitResend() throws Exception {
        await(() -> timesSent.get() > 1);
        // Heartbeats follow on the new stream, so the follower has handled the batch by then.
        int seen = requests.get();
        await(() -> requests.get() > seen + 5);
    }

    private void assertCatchesUp() throws Exception {
        diskWorks.complete(null);
        await(() -> leader.host.members(LINEAGE).size() == 2
                && follower.host.appliedIndex(LINEAGE) == leader.host.appliedIndex(LINEAGE));
        assertThat(follower.fatal).isEmpty();
    }

    /** Repeats the adoption meanwhile, as a leader does, and checks that the follower has all that it acknowledges. */
    private void await(Callable<Boolean> condition) {
        Waits.await().pollInterval(Duration.ofMillis(5)).until(() -> {
            if (adoption.isDone()) {
                adoption = CompletableFuture.runAsync(this::adopt, Thread::startVirtualThread);
            }
            for (long acknowledged : division(leader).getInfo().getFollowerMatchIndices()) {
                assertThat(acknowledged)
                        .as("the acknowledged index, against the follower's disk")
                        .isLessThanOrEqualTo(division(follower).getRaftLog().getFlushIndex());
            }
            return condition.call();
        });
    }

    private void adopt() {
        try {
            leader.host.addMember(LINEAGE, follower.member(false, 0));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RaftServer.Division division(TestNode node) throws ReflectiveOperationException {
        Field ratis = RaftHost.class.getDeclaredField("ratis");
        ratis.setAccessible(true);
        return ((RatisNode) ratis.get(node.host)).division(LINEAGE).orElseThrow();
    }
}
