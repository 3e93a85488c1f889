package io.holdfast.node.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ContinuousJobRulesTest {
    private static final String SOURCE = "pgbase://main";

    private TestCluster cluster = TestCluster.create();
    private final Random random = new Random(1);

    private ContinuousJobRules rules() {
        return ContinuousJobRules.of(cluster.state(), TestCluster.CRIT, SOURCE);
    }

    private boolean isDue() {
        return rules().isDue(cluster.state().epoch(), Instant.ofEpochMilli(cluster.now() / 1000));
    }

    private boolean isBaseDue() {
        return rules().isBaseDue(Instant.ofEpochMilli(cluster.now() / 1000));
    }

    private JobRecord open() {
        return open(WalSource.of(SOURCE), Continuous.LEVEL);
    }

    private JobRecord openBase() {
        cluster.pass(Duration.ofMillis(1));
        return open(SOURCE, "full");
    }

    private JobRecord open(String source, String level) {
        UUID id = Uuid7.of(cluster.now() / 1000, random);
        var client = cluster.lookup().client(TestCluster.CRIT).orElseThrow();
        return cluster.open(
                JobPlanner.backup(cluster.lookup(), client, source, id, JobPlanner.pieceIdFor(id)),
                "backup",
                client.id(),
                level);
    }

    private void fail(JobRecord job) {
        cluster.apply(new StateCommand.JobEnded(
                job.id(),
                JobState.FAILED,
                Optional.empty(),
                Optional.empty(),
                JobTotals.NONE,
                "no server",
                Optional.empty()));
    }

    @Test
    void oneJobFollowsTheOtherAndNoneIsABackupOfTheClient() {
        JobRecord job = open();
        cluster.pass(Duration.ofHours(1));
        assertThat(isDue()).isFalse();

        cluster.complete(job);

        assertThat(isDue()).isTrue();
        assertThat(rules().unlistedJob()).isEmpty();
        assertThat(cluster.state().lastGoodBackupMicros(TestCluster.CRIT)).isEmpty();
    }

    @Test
    void aBreakGetsOneBaseBackupAndThenTheNextJob() {
        cluster.complete(openBase());
        cluster.complete(open());
        cluster.pass(Duration.ofSeconds(1));
        fail(open());
        assertThat(isBaseDue()).isTrue();

        JobRecord base = openBase();
        assertThat(isBaseDue()).isFalse();
        cluster.complete(base);

        assertThat(isBaseDue()).isFalse();
        assertThat(isDue()).isTrue();
    }

    @Test
    void aFailedBaseBackupIsRepeatedWithoutAnotherJob() {
        fail(open());
        fail(openBase());
        assertThat(isBaseDue()).isFalse();

        cluster.pass(Duration.ofSeconds(16));

        assertThat(isBaseDue()).isTrue();
    }

    @Test
    void earlierFailuresDoNotThrottleAServerThatWorks() {
        for (int i = 0; i < 30; i++) {
            fail(open());
            cluster.pass(Duration.ofSeconds(1));
        }
        cluster.complete(open());

        cluster.pass(Duration.ofSeconds(31));

        assertThat(isDue()).isTrue();
    }

    @Test
    void baseBackupsThatBringNoWalBecomeRare() {
        for (int step = 0; step < 2 * 24 * 6; step++) {
            cluster.pass(Duration.ofMinutes(10));
            fail(open());
            if (isBaseDue()) {
                cluster.complete(openBase());
            }
        }

        assertThat(rules().bases()).hasSizeBetween(7, 9);
    }

    @Test
    void aStandInsFirstBaseBackupDoesNotStartByItself() {
        ClientResource client =
                cluster.lookup().client(TestCluster.CRIT).orElseThrow().view();
        cluster.complete(openBase());
        assertThat(rules().isActiveMachineBackedUp(client, TestCluster.FIRST)).isTrue();
        Epoch atDr = new Epoch(2, Site.DR);
        cluster = cluster.failover(atDr);
        assertThat(rules().isActiveMachineBackedUp(client, atDr)).isFalse();
        cluster.complete(openBase(), 1, Map.of("sourceFiles", "-1"));
        assertThat(rules().isActiveMachineBackedUp(client, atDr))
                .as("the source has failed")
                .isFalse();

        cluster.complete(openBase());

        assertThat(rules().isActiveMachineBackedUp(client, atDr)).isTrue();
    }

    @Test
    void earlierShortJobsDelayNoRetry() {
        for (int i = 0; i < 8; i++) {
            cluster.complete(open());
        }
        fail(open());

        cluster.pass(Duration.ofSeconds(6));

        assertThat(isDue()).isTrue();
    }

    @Test
    void aServerThatIsDownIsTriedEachMinuteAndThenLessOften() {
        assertThat(isDue()).as("without a base backup").isFalse();
        fail(open());
        for (int step = 0; step < 360; step++) {
            cluster.pass(Duration.ofSeconds(10));
            if (isDue()) {
                fail(open());
            }
        }

        assertThat(rules().jobs()).hasSizeBetween(31, 40);
        assertThat(rules().interruptedJob()).isPresent().isEqualTo(rules().unlistedJob());
        assertThat(rules().blockingReason()).contains("no server");
    }

    @Test
    void aBackupThatIsRecoveredFromTheOtherSiteIsAtBoth() {
        TestCluster active = cluster.failover(new Epoch(2, Site.DR));
        JobRecord checkpoint = cluster.complete(open(), 1, Map.of(Coverage.FIELD, "0-600"));
        cluster = active.apply(new StateCommand.PieceRecovered(checkpoint, TestCluster.LOCAL_LINEAGE));

        assertThat(rules().alsoAt(Site.LOCAL).coveredUntil()).contains(Instant.ofEpochSecond(600));
        assertThat(rules().alsoAt(Site.DR).coveredUntil()).isEmpty();
    }
}
