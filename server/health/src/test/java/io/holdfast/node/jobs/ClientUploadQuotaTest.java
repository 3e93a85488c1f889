package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.PolicyResource;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClientUploadQuotaTest {
    private static final UUID POLICY = new UUID(0x70, 1);

    private final TestCluster cluster = TestCluster.create().set(POLICY, Map.of("quota", "10MB"));
    private int jobs;

    private void sendAndFail(UUID client, long bytes) {
        cluster.apply(new StateCommand.JobEnded(
                cluster.backup(client, ++jobs).id(),
                JobState.FAILED,
                Optional.empty(),
                Optional.empty(),
                JobTotals.NONE.withBytesStored(bytes),
                "",
                Optional.empty()));
    }

    private long ticket() {
        var job = cluster.backup(TestCluster.CRIT, ++jobs);
        return JobOrderFactory.backupTicket(cluster.lookup(), job).getMaxBytes();
    }

    @Test
    void aTicketAllowsWhatIsLeftAndOthersUseNoneOfIt() {
        sendAndFail(TestCluster.CRIT, 3_000_000);
        sendAndFail(TestCluster.NONCRIT, 5_000_000);

        assertThat(ticket()).isEqualTo(7_000_000);
        assertThat(BackupFreshness.clients(cluster.lookup(), Instant.ofEpochMilli(cluster.now() / 1000)))
                .extracting(client -> client.quota().sent())
                .containsExactly(3_000_000L, 5_000_000L);
    }

    @Test
    void whoHasUsedItUpIsRefusedUntilItIsRaisedOrAMonthHasPassed() {
        sendAndFail(TestCluster.CRIT, 10_000_000);
        assertThatThrownBy(this::ticket).hasMessageContaining("Client crit has used up its quota");

        cluster.set(TestCluster.CRIT, Map.of("quota", "12MB")).pass(Duration.ofDays(29));
        assertThat(ticket()).isEqualTo(2_000_000);

        cluster.pass(Duration.ofDays(1));
        assertThat(ticket()).isEqualTo(12_000_000);
    }

    @Test
    void noneFreesOneClientOrAllOfAPolicy() {
        cluster.set(TestCluster.CRIT, Map.of("quota", "none"));
        var crit = cluster.lookup().client("crit");
        assertThat(crit.view().toResource(crit.id()).info()).containsEntry("quota", "none");
        assertThat(ClientUploadQuota.limit(cluster.lookup(), crit)).isEmpty();
        assertThat(ClientUploadQuota.limit(cluster.lookup(), cluster.lookup().client("noncrit")))
                .contains(10_000_000L);

        cluster.set(POLICY, Map.of("quota", "none"));
        assertThat(ClientUploadQuota.limit(cluster.lookup(), cluster.lookup().client("noncrit")))
                .isEmpty();
    }

    @Test
    void aNumberWithoutItsUnitIsNoQuota() {
        var policy =
                PolicyResource.of(cluster.state().resource(POLICY).orElseThrow().resource());

        assertThat(policy.toResource(POLICY).info()).containsEntry("quota", "10MB");
        assertThatThrownBy(() -> {
                    cluster.set(POLICY, Map.of("quota", "500"));
                    ticket();
                })
                .hasMessageContaining("at least 1MB");
    }
}
