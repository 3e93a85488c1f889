package io.holdfast.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Two clients are backed up at 02:30 each night; it is the evening of 2023-11-14 when the cluster begins. */
class BackupFreshnessTest {
    private static final Instant DUE = Instant.parse("2023-11-15T02:30:00Z");

    private final TestCluster cluster = TestCluster.create();

    /** The clients that need somebody. */
    private List<String> kinds(Instant now) {
        return kinds(cluster, now);
    }

    private static List<String> kinds(TestCluster of, Instant now) {
        return HealthChecks.evaluate(BackupFreshness.facts(of.lookup(), now), 0).stream()
                .map(n -> n.kind() + " of " + n.subject())
                .toList();
    }

    @Test
    void aBackupIsMissedOnceItsTimeIsOver() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.complete(cluster.backup(TestCluster.NONCRIT, 2));
        assertThat(kinds(DUE.minusSeconds(1))).isEmpty();
        assertThat(kinds(DUE.plusSeconds(60))).as("it may just begin").isEmpty();
        assertThat(kinds(DUE.plus(HealthChecks.BACKUP_START_GRACE)))
                .containsExactly("missed-backup of client crit", "missed-backup of client noncrit");
    }

    @Test
    void aScheduledBackupThatFailedSaysWhy() {
        Job like = cluster.backup(TestCluster.CRIT, 1).job();
        UUID id = ScheduledJobIds.jobId(TestCluster.CRIT, DUE.toEpochMilli());
        cluster.end(
                cluster.open(new Job(id, like.parent(), like.pairs()), "backup", TestCluster.CRIT, "full"),
                JobState.FAILED,
                "no agent answers");
        cluster.end(cluster.job(like.id()), JobState.CANCELLED, "");
        assertThat(HealthChecks.evaluate(BackupFreshness.facts(cluster.lookup(), DUE.plus(1, ChronoUnit.HOURS)), 0))
                .first()
                .satisfies(n -> assertThat(n.what()).endsWith("2023-11-15T02:30:00Z FAILED, \"no agent answers\""));
    }

    @Test
    void aBackupByHandThatFailedIsToldUntilThereIsAGoodOne() {
        Instant evening = DUE.minusSeconds(3_600);
        cluster.delete(TestCluster.NONCRIT);
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.pass(Duration.ofMinutes(1));
        cluster.end(cluster.backup(TestCluster.CRIT, 2), JobState.FAILED, "no agent answers");
        assertThat(kinds(evening)).containsExactly("failed-backup of client crit");
        cluster.pass(Duration.ofMinutes(1));
        cluster.end(cluster.backup(TestCluster.CRIT, 3), JobState.CANCELLED, "");
        assertThat(kinds(evening)).containsExactly("failed-backup of client crit");
        cluster.pass(Duration.ofMinutes(1));
        cluster.complete(cluster.backup(TestCluster.CRIT, 4));
        assertThat(kinds(evening)).isEmpty();
    }

    /** One folder by hand is no backup of the client, and ends no alarm. */
    @Test
    void aBackupOfSomeSourcesDoesNotStandForTheClient() {
        Instant evening = DUE.minusSeconds(3_600);
        cluster.delete(TestCluster.NONCRIT);
        long good = cluster.complete(cluster.backup(TestCluster.CRIT, 3)).openedMicros();
        cluster.pass(Duration.ofMinutes(1));
        cluster.end(cluster.backup(TestCluster.CRIT, 1), JobState.FAILED, "no such folder");
        cluster.pass(Duration.ofMinutes(1));
        Job one = JobPlanner.backup(
                cluster.lookup(),
                cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                "/data/one",
                TestCluster.jobId(2),
                TestCluster.pieceId(2));
        cluster.complete(cluster.open(one, "backup", TestCluster.CRIT, "full"));
        assertThat(kinds(evening)).containsExactly("failed-backup of client crit");
        assertThat(cluster.state().lastGoodBackupMicros(TestCluster.CRIT)).contains(good);
    }

    @Test
    void whatAnAgentCouldNotReadIsTold() {
        Instant evening = DUE.minusSeconds(3_600);
        cluster.delete(TestCluster.NONCRIT);
        cluster.complete(cluster.backup(TestCluster.CRIT, 1), 7, Map.of(JobRecord.LEFT_OUT_KEY, "3"));
        assertThat(kinds(evening)).containsExactly("incomplete-backup of client crit");
    }

    @Test
    void whoCannotBeReachedAtDrIsToldWhenItsScheduleWouldHaveStartedOne() {
        assertThat(kinds(cluster.failover(new Epoch(2, Site.DR)), DUE.plus(1, ChronoUnit.HOURS)))
                .as("noncrit has no DR address")
                .containsExactly("missed-backup of client crit", "suspended of client noncrit");
    }

    @Test
    void aNewClientMissesNothingFromBeforeItWasAdded() {
        UUID id = Uuid7.of(DUE.plusSeconds(60).toEpochMilli(), 7, 7);
        cluster.delete(TestCluster.CRIT)
                .delete(TestCluster.NONCRIT)
                .put(TestCluster.client("new", "127.10.11.24:3456", "").toResource(id));
        assertThat(kinds(DUE.plus(1, ChronoUnit.HOURS))).isEmpty();
        assertThat(kinds(DUE.plus(25, ChronoUnit.HOURS))).containsExactly("missed-backup of client new");
        assertThat(BackupFreshness.backupAgeSeconds(cluster.lookup(), DUE.plusSeconds(100)))
                .containsEntry("new", 40.0);
    }

    @Test
    void theAgeIsThatOfTheNewestGoodBackup() {
        var good = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.end(cluster.backup(TestCluster.CRIT, 2), JobState.FAILED, "");
        Instant began = Instant.EPOCH.plus(good.openedMicros(), ChronoUnit.MICROS);
        assertThat(BackupFreshness.backupAgeSeconds(cluster.lookup(), began.plusSeconds(3_600)))
                .containsEntry("crit", 3_600.0);
    }

    @Test
    void aProgramThatFailedAfterABackupIsToldUntilItWorks() {
        cluster.delete(TestCluster.NONCRIT);
        cluster.complete(cluster.backup(TestCluster.CRIT, 1), 5, Map.of(JobRecord.AFTER_FAILED_KEY, "true"));
        assertThat(kinds(DUE)).containsExactly("program-failed of client crit");
        cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        assertThat(kinds(DUE)).isEmpty();
    }

    @Test
    void aBackupThatOnlyTheLostSiteHasIsNotTheLastOne() {
        cluster.delete(TestCluster.NONCRIT);
        JobRecord safe = cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        TestCluster dr = cluster.failover(new Epoch(2, Site.DR));
        assertThat(kinds(dr, DUE)).containsExactly("stranded-backup of client crit");
        assertThat(BackupFreshness.clients(dr.lookup(), DUE)
                        .getFirst()
                        .lastBackup()
                        .micros())
                .isEqualTo(safe.openedMicros());
        dr.complete(dr.backup(TestCluster.CRIT, 3));
        assertThat(kinds(dr, DUE)).isEmpty();
    }

    @Test
    void aStartFromBeforeTheScheduleChangedIsNotMissed() {
        cluster.delete(TestCluster.NONCRIT);
        Instant changed = Instant.ofEpochMilli(cluster.now() / 1000);
        cluster.set(TestCluster.NIGHTLY, Map.of("cron", "0 12 * * *"));

        assertThat(kinds(changed.plusSeconds(60))).isEmpty();
        assertThat(kinds(changed.plus(Duration.ofDays(1)))).containsExactly("missed-backup of client crit");
    }

    @Test
    void aRevokedLaptopIsNotSaidToBeAway() {
        cluster.delete(TestCluster.CRIT).set(TestCluster.NONCRIT, Map.of("roaming", "true"));
        cluster.apply(cluster.revocation(TestCluster.NONCRIT));

        assertThat(HealthChecks.evaluate(BackupFreshness.facts(cluster.lookup(), DUE.plus(Duration.ofDays(8))), 0))
                .singleElement()
                .satisfies(need -> assertThat(need.what()).contains("revoked").doesNotContain("away"));
    }
}
