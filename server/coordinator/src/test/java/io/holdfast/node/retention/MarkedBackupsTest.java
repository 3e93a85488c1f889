package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.health.BackupMarkHealthChecks;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Marks on eight nightly backups, and what the policy "last 2" keeps of them. */
class MarkedBackupsTest {
    private final TestCluster cluster = TestCluster.create();
    private final List<CatalogRecord> rows = new ArrayList<>();

    @BeforeEach
    void eightNights() {
        for (int night = 1; night <= 8; night++) {
            rows.add(cluster.complete(cluster.backup(TestCluster.CRIT, night))
                    .row()
                    .orElseThrow());
            cluster.pass(Duration.ofDays(1));
        }
    }

    private BackupMarks marks() {
        return BackupMarks.of(cluster.reread().state(), TestCluster.CRIT);
    }

    private void suspect(int index) {
        cluster.apply(
                marks().withSuspect(rows.get(index).piece(), rows.get(index).backupTimeMicros(), "some reason")
                        .toCommand());
    }

    private void judge(int index, boolean good) {
        cluster.apply(
                marks().withJudgement(rows.get(index).piece(), rows.get(index).backupTimeMicros(), good)
                        .toCommand());
    }

    /** The first letter of each backup's mark. */
    private String shown() {
        return String.join(
                "",
                rows.stream()
                        .map(row -> marks().markOf(row)
                                .map(BackupMark::word)
                                .orElse("-")
                                .substring(0, 1))
                        .toList());
    }

    private List<Integer> kept() {
        RetentionGrouping grouping = new RetentionGrouping(cluster.lookup(), rows);
        Retention policy = Retention.parse("last 2");
        List<UUID> ids = rows.stream().map(CatalogRecord::piece).toList();
        var pieces = rows.stream()
                .map(row -> new SiteRetentionPlan.Piece(
                        row.piece(),
                        grouping.seriesKey(row),
                        row.backupTimeMicros(),
                        policy,
                        policy,
                        false,
                        false,
                        true,
                        true,
                        Set.of(),
                        grouping.countingOf(row)))
                .toList();
        return SiteRetentionPlan.of(pieces, cluster.now(), true, Site.LOCAL).verdicts().stream()
                .map(verdict -> ExpiryPostponement.apply(
                        rows.get(ids.indexOf(verdict.piece().id())), marks(), verdict, 0, Duration.ZERO, cluster.now()))
                .map(verdict -> grouping.keepLastDay(
                        rows.get(ids.indexOf(verdict.piece().id())), verdict, cluster.now()))
                .filter(verdict -> !verdict.keepingSites().isEmpty())
                .map(verdict -> ids.indexOf(verdict.piece().id()))
                .sorted()
                .toList();
    }

    @Test
    void continuousBackupsOutliveTheirPolicyForADay() {
        cluster.set(TestCluster.CRIT, Map.of(ClientResource.CONTINUOUS_KEY, "true"));
        rows.clear();
        for (int number = 11; number <= 16; number++) {
            JobRecord job = cluster.backup(TestCluster.CRIT, number, Continuous.LEVEL);
            rows.add(cluster.complete(
                            job,
                            7,
                            Map.of(
                                    Coverage.FIELD,
                                    Coverage.at(Micros.toInstant(job.openedMicros()))
                                            .text()))
                    .row()
                    .orElseThrow());
            cluster.pass(Duration.ofHours(6));
        }
        assertThat(kept()).containsExactly(2, 3, 4, 5);
    }

    @Test
    void nothingBeforeASuspectBackupExpiresUntilItIsMarkedGood() {
        suspect(3);
        assertThat(shown()).isEqualTo("---sssss");
        assertThat(kept()).containsExactly(0, 1, 2, 3, 6, 7);
        judge(3, true);
        suspect(3); // a new leader ends the same job again
        assertThat(shown()).isEqualTo("---g----");
        assertThat(kept()).containsExactly(6, 7);
        assertThat(BackupMarkHealthChecks.facts(cluster.lookup())).isEmpty();
    }

    @Test
    void theNewestSuspectKeepsItsOwnMarkHoweverManyAreOpen() {
        BackupMarks marks = marks();
        for (int night = 1; night <= 30; night++) {
            marks = marks.withSuspect(TestCluster.pieceId(night), night, "some reason");
        }
        assertThat(marks.entries()).hasSize(20);
        for (int night = 1; night <= 20; night++) {
            marks = marks.withJudgement(TestCluster.pieceId(night), night, true);
        }
        assertThat(marks.isCleanAt(30)).isFalse();
    }

    @Test
    void aRetiredClientsBadMarkIsReportedWhileItKeepsBackups() {
        judge(3, false);
        cluster.set(TestCluster.CRIT, Map.of("retired", "true"));
        assertThat(BackupMarkHealthChecks.facts(cluster.lookup())).hasSize(1);
        judge(7, true);
        assertThat(BackupMarkHealthChecks.facts(cluster.lookup())).isEmpty();
    }

    @Test
    void badBackupsDisplaceNoCleanOneAndExpireInTheEnd() {
        suspect(3);
        suspect(4);
        judge(3, false);
        suspect(5);
        assertThat(shown()).isEqualTo("---bbbbb");
        assertThat(kept()).containsExactly(0, 1, 2, 3, 6, 7);
        judge(7, true);
        assertThat(kept()).containsExactly(2, 6, 7);
        judge(6, true);
        assertThat(kept()).containsExactly(6, 7);
    }

    @Test
    void unconfirmedBackupsDisplaceNothingAndExpireOnceTheirMachineIsInService() {
        putIntoService(Site.DR, 3);
        assertThat(kept()).containsExactly(1, 2, 6, 7);

        putIntoService(Site.LOCAL, 6);
        assertThat(kept()).containsExactly(6, 7);
    }

    private void putIntoService(Site machine, int index) {
        cluster.apply(MachinesInService.of(cluster.reread().state(), TestCluster.CRIT)
                .withMachineInService(List.of("/data"), machine, rows.get(index).backupTimeMicros(), _ -> 0)
                .toCommand());
    }

    @Test
    void aFalseAlarmDoesNotHideALaterAttack() {
        suspect(2);
        suspect(5);
        judge(2, true);
        assertThat(shown()).isEqualTo("--g--sss");
        assertThat(HealthChecks.evaluate(BackupMarkHealthChecks.facts(cluster.lookup()), cluster.now()))
                .singleElement()
                .satisfies(need -> assertThat(need.next())
                        .isEqualTo("holdfast mark " + rows.get(5).piece()));
    }

    @Test
    void anAgentCannotGrowTheMarksWithoutBound() {
        BackupMarks marks = marks();
        for (int i = 0; i < 100; i++) {
            marks = marks.withSuspect(new UUID(7, i), i, "again");
        }
        assertThat(marks.entries()).hasSize(20);
    }

    @Test
    void marksStayAsLongAsTheirClient() {
        suspect(0);
        assertThat(OwnerPortalData.orphanedNotes(cluster.state())).isEmpty();
    }
}
