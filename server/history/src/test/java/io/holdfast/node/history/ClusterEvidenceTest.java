package io.holdfast.node.history;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.node.api.Measure;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.plans.TestRuns;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the history takes from the cluster state. */
class ClusterEvidenceTest {
    private TestCluster cluster = TestCluster.create().set(TestRuns.POLICY, Map.of("rpo", "6h"));

    private List<RecoveryEvent> events() {
        return new RecoveryEvents(cluster.lookup(), cluster.now(), _ -> Optional.empty())
                .find(_ -> true)
                .toList();
    }

    private List<RpoDay.Target> today() {
        return AchievedRpo.of(cluster.lookup(), BackupHistoryStore.epochDay(cluster.now()), cluster.now())
                .targets();
    }

    @Test
    void aDaysRpoIsTheMomentBeforeABackupWasSafe() {
        JobRecord yesterday = cluster.markProtected(cluster.complete(cluster.backup(CRIT, 1)));
        cluster.pass(Duration.ofHours(3)).end(cluster.backup(CRIT, 2), JobState.FAILED, "no");
        JobRecord slow = cluster.backup(CRIT, 3);
        slow = cluster.pass(Duration.ofHours(2)).complete(slow);
        slow = cluster.pass(Duration.ofHours(2)).markProtected(slow);

        assertThat(today())
                .containsExactly(new RpoDay.Target(
                        21_600L, false, 1, 0, (slow.endedMicros() - yesterday.openedMicros()) / 1e6, "crit"));
        cluster.set(TestRuns.POLICY, Map.of("greenAt", "dr-data"));
        assertThat(today())
                .containsExactly(new RpoDay.Target(
                        21_600L, false, 1, 1, (slow.protectedMicros() - yesterday.openedMicros()) / 1e6, "crit"));
    }

    @Test
    void aFailoverCountsOnlyWhatDrHadAndARestartIsNone() {
        JobRecord atBoth = cluster.markProtected(cluster.complete(cluster.backup(CRIT, 1)));
        cluster.pass(Duration.ofHours(7)).complete(cluster.backup(CRIT, 2));
        long contact = cluster.now();
        cluster = cluster.pass(Duration.ofMinutes(5))
                .failover(new Epoch(2, Site.DR), contact)
                .failover(new Epoch(3, Site.DR));
        cluster.pass(Duration.ofMinutes(1)).switchover(new Epoch(4, Site.LOCAL));

        assertThat(events()).extracting(RecoveryText::title).containsExactly("failover to dr", "switchover to local");
        assertThat(events().getFirst().seconds()).isBetween(300.0, 310.0);
        assertThat(events().getFirst().losses())
                .containsExactly(
                        new Measure((contact - atBoth.openedMicros()) / 1e6, false, 21_600L, Measure.Verdict.MISSED),
                        new Measure(null, false, 21_600L, Measure.Verdict.UNKNOWN));
        assertThat(events().getLast().seconds()).isEqualTo(1.0);

        cluster.pass(Duration.ofDays(1));
        assertThat(events()).extracting(RecoveryText::loss).containsExactly("unknown", "none");
    }
}
