package io.holdfast.node.service.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AgentLivenessMonitorTest {
    private volatile TestCluster cluster = TestCluster.create();
    private final Queue<Endpoint> knocked = new ConcurrentLinkedQueue<>();
    private volatile boolean alive;
    private final AgentLivenessMonitor watch = new AgentLivenessMonitor(
            Site.LOCAL,
            () -> cluster.state(),
            address -> knocked.add(address) && alive,
            () -> Instant.ofEpochMilli(cluster.now() / 1000));

    @BeforeEach
    void retireTheSecondClient() {
        cluster.set(TestCluster.NONCRIT, Map.of("retired", "true"));
    }

    private List<StatusView.Need> after(int rounds) {
        for (int n = 0; n < rounds; n++) {
            cluster.pass(Duration.ofSeconds(30));
            watch.probeAgents();
        }
        return HealthChecks.evaluate(watch.healthFacts().toList(), cluster.now());
    }

    @Test
    void aDeadAgentShowsAfterTwoMinutesAndUntilItIsBack() {

        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        assertThat(after(4)).as("while it may be starting").isEmpty();
        assertThat(after(1))
                .singleElement()
                .matches(need ->
                        need.kind().equals("agent-silent") && need.subject().equals("client crit"));
        alive = true;
        assertThat(after(1)).isEmpty();
    }

    @Test
    void aBackupARetirementAndAFailoverEndItAtOnce() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        assertThat(after(5)).hasSize(1);
        cluster.set(TestCluster.CRIT, Map.of("retired", "true"));
        assertThat(after(0)).isEmpty();
        cluster.set(TestCluster.CRIT, Map.of("retired", "false"));
        assertThat(after(0)).hasSize(1);
        cluster.pass(Duration.ofSeconds(1));
        cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        assertThat(after(0)).isEmpty();
        assertThat(after(1)).hasSize(1);
        cluster = cluster.failover(new Epoch(2, Site.DR));
        assertThat(after(0)).isEmpty();
    }

    @Test
    void nobodyIsToldToStartARevokedAgent() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        assertThat(after(5)).hasSize(1);
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        assertThat(after(0)).isEmpty();
    }

    @Test
    void aRoundCostsTheSameWithManyClientsAndAllHaveTheirTurn() {
        cluster.set(TestCluster.CRIT, Map.of("retired", "true"));
        int many = 4 * AgentLivenessMonitor.PROBE_BATCH_SIZE;
        for (int n = 0; n < many; n++) {
            UUID id = new UUID(7, n);
            cluster.put(
                    TestCluster.client("c" + n, "127.10.12." + n + ":3456", "").toResource(id));
            cluster.complete(cluster.backup(id, n));
        }
        for (int round = 0; round < 10; round++) {
            knocked.clear();
            after(1);
            assertThat(knocked).hasSizeLessThanOrEqualTo(2 * AgentLivenessMonitor.PROBE_BATCH_SIZE);
        }
        assertThat(after(0)).hasSize(many);
    }

    @Test
    void aKnockTellsWhetherSomebodyListens() throws IOException {
        Endpoint address;
        try (ServerSocket agent = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            address = Endpoint.of("127.0.0.1", agent.getLocalPort());
            assertThat(NodeRpcClients.isListening(address)).isTrue();
        }
        assertThat(NodeRpcClients.isListening(address)).isFalse();
    }

    @Test
    void anAgentThatWasNeverReachedNeedsAttentionUntilItAnswers() {
        cluster.put(TestCluster.client("new", "127.10.12.1:3456", "")
                .toResource(Uuid7.of(cluster.now() / 1000, new Random(1))));
        watch.probeNewAgents();
        cluster.pass(Duration.ofSeconds(3));
        watch.probeNewAgents();
        assertThat(after(0)).singleElement().asString().contains("Client new has no backup", "127.10.12.1:3456");
        assertThat(after(2)).as("with the one that was added long ago").hasSize(2);

        alive = true;
        assertThat(after(1)).isEmpty();
    }
}
