package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.FileChanges;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which states of a continuous backup an attack makes suspect. */
class SuspectBackupMarkerTest {
    private final TestCluster cluster = TestCluster.create();
    private final JobRecord job = cluster.backup(TestCluster.CRIT, 1, Continuous.LEVEL);
    private final Instant start = Micros.toInstant(job.openedMicros());
    private final BackupMarks none = BackupMarks.of(cluster.state(), TestCluster.CRIT);

    private CatalogRecord attackedAfter(Instant unharmed) {
        return cluster.complete(
                        job,
                        1000,
                        Map.of(
                                Coverage.FIELD,
                                        Coverage.at(start)
                                                .plus(start.plusSeconds(600))
                                                .text(),
                                Continuous.CHANGED,
                                        Long.toString(start.plusSeconds(600).getEpochSecond()),
                                Continuous.UNHARMED, Long.toString(unharmed.getEpochSecond()),
                                FileChanges.FIELD, new FileChanges(0, 900, 0, 0, 900, false).text()))
                .row()
                .orElseThrow();
    }

    @Test
    void theStatesBeforeAnAttackStayClean() {
        CatalogRecord backup = attackedAfter(start.plusSeconds(300));
        BackupMarks marks =
                none.withSuspect(backup.piece(), SuspectBackupMarker.onsetMicros(backup, none), "encrypted");

        assertThat(marks.markOf(backup)).contains(BackupMark.SUSPECT);
        assertThat(marks.uncleanStates(backup)).contains(new Coverage(start.plusSeconds(301), start.plusSeconds(600)));
    }

    @Test
    void anAgentDatesAnAttackBackByADayAtMostAndNeverBehindAMark() {
        CatalogRecord backup = attackedAfter(start.minus(Duration.ofDays(30)));
        assertThat(SuspectBackupMarker.onsetMicros(backup, none)).isEqualTo(Micros.of(start.minus(Duration.ofDays(1))));

        long judged = Micros.of(start.minusSeconds(60));
        assertThat(SuspectBackupMarker.onsetMicros(backup, none.withJudgement(TestCluster.pieceId(9), judged, true)))
                .isEqualTo(judged + 1);
    }
}
