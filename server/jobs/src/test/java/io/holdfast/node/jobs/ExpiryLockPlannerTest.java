package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.gc.RetentionPlan;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.jobs.ExpiryLockPlanner.Earlier;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Job;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ExpiryLockPlannerTest {
    private static final UUID POLICY = new UUID(0x70, 1);
    private static final ZonedDateTime MARCH = ZonedDateTime.parse("2026-03-01T01:30+01:00[Europe/Berlin]");

    /** Its clock starts on 14 November 2023, at 22:13 UTC. */
    private final TestCluster cluster = TestCluster.create();

    private int jobs;

    private static Resource resource(Map<String, String> info) {
        return new Resource(POLICY, "", "", "month", Resource.Type.POLICY, info, Optional.empty(), Map.of());
    }

    private static Resource untilExpiry(String retention) {
        return ResourceFields.canonical(
                resource(Map.of("retention", retention, "greenAt", "local", "lock", "Until-Expiry")));
    }

    private static long days(String retention, ZonedDateTime now, Earlier... earlier) {
        return ExpiryLockPlanner.lockDuration(PolicyResource.of(untilExpiry(retention)), now, List.of(earlier))
                .toDays();
    }

    private static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    private JobRecord open(Function<CatalogFilter, List<CatalogRow>> catalogs) {
        return cluster.open(planned(++jobs, catalogs), "backup", TestCluster.CRIT, "full");
    }

    private Job planned(int number, Function<CatalogFilter, List<CatalogRow>> catalogs) {
        StateQueries lookup = cluster.lookup();
        StateQueries.Client client = lookup.client("crit");
        return ExpiryLockPlanner.withLock(
                lookup,
                client,
                JobPlanner.backup(lookup, client, TestCluster.jobId(number), TestCluster.pieceId(number)),
                Instant.EPOCH.plus(cluster.now(), ChronoUnit.MICROS),
                catalogs);
    }

    private String backUp() {
        return cluster.complete(open(_ -> List.of()))
                .row()
                .orElseThrow()
                .optional()
                .get("lock");
    }

    @Test
    void theFirstBackupOfAPeriodIsLockedUntilThatPeriodLeavesTheCount() {
        assertThat(days("P35D, monthly 12", MARCH)).isEqualTo(365);
        assertThat(days("P35D, monthly 12", MARCH.plusDays(10))).isEqualTo(355);
        assertThat(days("daily 7", MARCH)).isEqualTo(7);
        assertThat(days("weekly 4", MARCH)).as("on a Sunday").isEqualTo(22);
        assertThat(days("P35D, daily 7", MARCH)).isEqualTo(35);
        assertThat(days("yearly 100000", MARCH)).isEqualTo(3660);
        assertThat(days("P9999D", MARCH)).isEqualTo(3660);
    }

    @Test
    void laterBackupsOfThePeriodGetTheDurationAlone() {
        Earlier first = new Earlier(MARCH.toInstant(), Duration.ofDays(365), true);
        assertThat(days("P35D, monthly 12", MARCH.plusDays(1), first)).isEqualTo(35);
        assertThat(days("last 3, monthly 12", MARCH.plusDays(1), first)).isZero();
        assertThat(days("P35D, monthly 24", MARCH.plusDays(1), first))
                .as("a longer policy")
                .isEqualTo(730);
        Earlier longest = new Earlier(MARCH.toInstant(), PolicyResource.MAX_LOCK, true);
        assertThat(days("P35D, yearly 30", MARCH.plusDays(1), longest)).isEqualTo(35);
    }

    @Test
    void anIncompleteBackupIsTriedAgainButNotForEver() {
        Earlier bad = new Earlier(MARCH.toInstant(), Duration.ofDays(365), false);
        assertThat(days("P35D, monthly 12", MARCH.plusDays(1), bad, bad)).isEqualTo(364);
        assertThat(days("P35D, monthly 12", MARCH.plusDays(1), bad, bad, bad)).isEqualTo(35);
    }

    @Test
    void overTwoYearsWhatRetentionKeepsIsWhatIsLocked() {
        PolicyResource policy = PolicyResource.of(untilExpiry("P35D, monthly 12, yearly 2"));
        List<Earlier> made = new ArrayList<>();
        List<RetentionPlan.Piece> pieces = new ArrayList<>();
        for (int night = 0; night < 730; night++) {
            ZonedDateTime now = MARCH.plusDays(night);
            Duration lock = ExpiryLockPlanner.lockDuration(policy, now, made);
            made.add(new Earlier(now.toInstant(), lock, true));
            pieces.add(new RetentionPlan.Piece(
                    new UUID(0, night),
                    "crit",
                    micros(now.toInstant()),
                    policy.retention(),
                    false,
                    true,
                    false,
                    new RetentionPlan.Counting(
                            Optional.of(now.getZone()),
                            Set.of(),
                            micros(now.toInstant().plus(lock)))));
            long noon = micros(now.plusHours(11).toInstant());
            for (RetentionPlan.Verdict verdict :
                    RetentionPlan.of(pieces, noon, true).verdicts()) {
                boolean kept = verdict.action() == RetentionPlan.Action.KEEP;
                assertThat(verdict.piece().counting().lockedUntilMicros() > noon)
                        .as("%s: %s", now, verdict)
                        .isEqualTo(kept);
                if (!kept) {
                    pieces.remove(verdict.piece());
                }
            }
        }
        assertThat(pieces).as("35 nights, 11 earlier months, and last year").hasSize(35 + 11 + 1);
    }

    @Test
    void aShorterPolicyLeavesTheLockOfARunningBackup() {
        cluster.put(untilExpiry("P35D, monthly 12"));
        JobRecord running = open(_ -> List.of());
        cluster.put(untilExpiry("P1D"));
        assertThat(JobOrderFactory.backupTicket(cluster.reread(), running)
                        .getFields()
                        .getOptionalMap())
                .containsEntry("lock", "P353D");
        assertThat(cluster.complete(running).row().orElseThrow().optional()).containsEntry("lock", "P353D");
        assertThat(planned(1, _ -> List.of())).as("a repeated request").isEqualTo(running.job());
        assertThat(backUp()).isEqualTo("P1D");
    }

    @Test
    void aFailedBackupLeavesTheMonthsLockToTheNext() {
        cluster.put(untilExpiry("P35D, monthly 12"));
        cluster.end(open(_ -> List.of()), JobState.FAILED, "no agent");
        assertThat(List.of(backUp(), backUp())).containsExactly("P353D", "P35D");
        cluster.pass(Duration.ofDays(17));
        assertThat(List.of(backUp(), backUp())).containsExactly("P366D", "P35D");
    }

    @Test
    void theCatalogKnowsTheBackupsWhoseJobsAreForgotten() {
        cluster.put(untilExpiry("P35D, monthly 12"));
        JobRecord failed = open(_ -> List.of());
        CatalogRecord row = JobPlanner.catalogRow(cluster.lookup(), failed, 1, Map.of());
        cluster.end(failed, JobState.FAILED, "its row is in the catalog alone");
        Job listed = planned(
                2, filter -> filter.matches(row) ? List.of(new CatalogRow(row, TestCluster.chunkId(1))) : List.of());
        assertThat(ExpiryLockPlanner.lockOf(listed)).contains(Duration.ofDays(35));
        Job unknown = planned(2, _ -> {
            throw new ApiException(ApiException.Kind.UNAVAILABLE, "No catalog answers", "");
        });
        assertThat(ExpiryLockPlanner.lockOf(unknown)).contains(Duration.ofDays(353));
    }

    @Test
    void aBackupThatASwitchoverStopsKeepsItsLock() {
        cluster.put(untilExpiry("P35D, monthly 12"));
        JobRecord stopped = cluster.end(open(_ -> List.of()), JobState.CHECKPOINTED, "");
        Job next = JobDrainPlanner.successor(
                        cluster.lookup(), stopped, cluster.lookup().client("crit"))
                .job();
        assertThat(ExpiryLockPlanner.lockOf(next)).contains(Duration.ofDays(353));
    }

    @Test
    void aPolicyGetsTheLockOnlyWhereNoneBecomesShorterAndNeverLosesIt() {
        cluster.set(POLICY, Map.of("lock", "P30D"));
        assertThatThrownBy(() -> cluster.put(untilExpiry("P7D, monthly 12")))
                .hasMessageContaining("it is locked for P30D");
        cluster.put(untilExpiry("P30D, monthly 12"));
        assertThatThrownBy(() -> cluster.set(POLICY, Map.of("lock", "P90D")))
                .hasMessageContaining("it is locked until expiry");
    }

    @Test
    void aRetentionWithoutAKnownEndIsRefused() {
        for (String retention : List.of("forever", "last 3")) {
            assertThatThrownBy(() -> untilExpiry(retention))
                    .isInstanceOf(FormatException.class)
                    .hasMessageContaining("says when a backup expires");
        }
        Resource drFirst = resource(
                Map.of("retention", "P35D", "greenAt", "local", "lock", "until-expiry", "drMayExpireFirst", "true"));
        assertThatThrownBy(() -> PolicyResource.of(drFirst)).hasMessageContaining("a lock holds at both sites");
    }

    @Test
    void shippedWalGetsThePolicysLockButItsCheckpointsDoNot() {
        cluster.set(POLICY, Map.of("lock", "P30D"));
        UUID id = Uuid7.of(cluster.now() / 1000, new Random(1));
        var client = cluster.lookup().client(TestCluster.CRIT).orElseThrow();
        JobRecord job = cluster.open(
                JobPlanner.backup(cluster.lookup(), client, "pgwal://main", id, JobPlanner.pieceIdFor(id)),
                "backup",
                client.id(),
                Continuous.LEVEL);

        CatalogRecord backup = JobPlanner.catalogRow(cluster.lookup(), job, 0, Map.of(Coverage.FIELD, "0-3100"));

        assertThat(backup.lock()).isEqualTo(Duration.ofDays(30));
        assertThat(backup.withPiece(Continuous.checkpointId(backup.piece(), "00"))
                        .lock())
                .isZero();
    }
}
