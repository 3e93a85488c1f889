package io.holdfast.node.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Glance;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.health.BackupFreshnessCache;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Job;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Retention;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients whose policy has an RPO of three hours, beside a schedule of each night. */
@Tag("slow")
class RpoComplianceTest {
    private static final Duration TARGET = Duration.ofHours(3);

    private TestCluster cluster = create();

    private static TestCluster create() {
        return TestCluster.create()
                .put(new PolicyResource(
                                "month",
                                Retention.of(Duration.ofDays(30)),
                                Optional.empty(),
                                false,
                                PolicyResource.GreenAt.LOCAL,
                                Duration.ZERO,
                                Optional.of(TARGET),
                                Optional.empty(),
                                PolicyResource.USUAL_SHRINK,
                                Optional.empty(),
                                false,
                                Optional.empty(),
                                Optional.empty())
                        .toResource(new UUID(0x70, 1)));
    }

    private RpoCompliance point() {
        return Objects.requireNonNull(
                RpoCompliance.byClient(cluster.lookup(), cluster.now()).get(TestCluster.CRIT));
    }

    private Instant now() {
        return Instant.EPOCH.plus(cluster.now(), ChronoUnit.MICROS);
    }

    private JobRecord backup(int number, Duration takes) {
        JobRecord job = cluster.backup(TestCluster.CRIT, number);
        cluster.pass(takes);
        return job;
    }

    @Test
    void withoutAnRpoThereIsNoResult() {
        assertThat(RpoCompliance.byClient(TestCluster.create().lookup(), cluster.now()))
                .isEmpty();
    }

    @Test
    void aCriticalRpoIsForCriticalClientsAlone() {
        cluster = TestCluster.create().set(new UUID(0x70, 1), Map.of("criticalRpo", "4h"));
        cluster.complete(backup(1, Duration.ofMinutes(1)));
        assertThat(RpoCompliance.byClient(cluster.lookup(), cluster.now())).containsOnlyKeys(TestCluster.CRIT);
        assertThat(Duration.of(point().dueMicros() - point().lastGoodMicros(), ChronoUnit.MICROS))
                .isBetween(Duration.ofHours(3), Duration.ofHours(4));
    }

    @Test
    void theNextBackupBeginsInTimeForWhatTheyTake() {
        cluster.complete(backup(1, Duration.ofMinutes(40)));
        RpoCompliance point = point();
        assertThat(point.backupDuration()).isCloseTo(Duration.ofMinutes(40), Duration.ofSeconds(2));
        Duration after = Duration.of(point.dueMicros() - point.lastGoodMicros(), ChronoUnit.MICROS);
        assertThat(after.plus(point.backupDuration())).isBetween(Duration.ofHours(1), TARGET);
        assertThat(point.isTooSlow()).isFalse();
    }

    @Test
    void aBackupOfTheWholeSystemCounts() {
        cluster.set(TestCluster.CRIT, Map.of("system", "true"));
        Job system = JobPlanner.backup(
                cluster.lookup(), cluster.lookup().client("crit"), TestCluster.jobId(1), TestCluster.pieceId(1));
        JobRecord job = cluster.complete(cluster.open(system, "backup", TestCluster.CRIT, "full"));

        assertThat(point().lastGoodMicros()).isEqualTo(job.openedMicros());
    }

    /** The clock was ahead for a moment, and backups were made in that time. */
    @Test
    void aBackupOfTheFutureStandsForNone() {
        cluster.complete(backup(1, Duration.ofMinutes(1)));
        long now = cluster.now();
        long since = point().lastGoodMicros();
        cluster.pass(Duration.ofDays(40));
        cluster.complete(backup(2, Duration.ofMinutes(1)));
        RpoCompliance point = Objects.requireNonNull(
                RpoCompliance.byClient(cluster.lookup(), now).get(TestCluster.CRIT));
        assertThat(point.lastGoodMicros()).isEqualTo(since);
        Instant then = Instant.EPOCH.plus(now, ChronoUnit.MICROS);
        assertThat(HealthChecks.evaluate(BackupFreshness.facts(cluster.lookup(), then), now))
                .extracting(Need::kind)
                .contains("future-backup");
        assertThat(BackupFreshness.clients(cluster.lookup(), then).getFirst().lastBackup())
                .isEqualTo(Moment.of(since));
    }

    @Test
    void aPageLearnsOfAMissedTargetWithinHalfAMinuteAndACommandAtOnce() {
        cluster.complete(backup(1, Duration.ofMinutes(1)));
        Instant missed =
                Instant.EPOCH.plus(point().lastGoodMicros(), ChronoUnit.MICROS).plus(TARGET);
        String name =
                cluster.lookup().client(TestCluster.CRIT).orElseThrow().view().name();
        Predicate<Instant> command = at -> BackupFreshnessCache.facts(cluster.lookup(), at).stream()
                .anyMatch(fact -> fact instanceof HealthChecks.Fact.Rpo rpo
                        && rpo.client().equals(name));
        Predicate<Instant> page = at -> Glance.at(() -> command.test(at));

        assertThat(page).rejects(missed.minusSeconds(1)).rejects(missed.plusSeconds(1));
        assertThat(page).accepts(missed.plusSeconds(29));
        assertThat(command).rejects(missed.minusSeconds(1)).accepts(missed.plusSeconds(1));

        cluster.complete(backup(2, Duration.ofMinutes(1)));
        assertThat(page).rejects(missed.plusSeconds(2));
    }

    /** Somebody saves his own folder every hour. */
    @Test
    void aBackupOfAnotherPathHoldsNoTarget() {
        cluster.complete(backup(1, Duration.ofMinutes(1)));
        RpoCompliance before = point();
        cluster.complete(cluster.open(
                JobPlanner.backup(
                        cluster.lookup(),
                        cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                        "/data/ada",
                        TestCluster.jobId(2),
                        TestCluster.pieceId(2)),
                "backup",
                TestCluster.CRIT,
                "full"));
        assertThat(point()).isEqualTo(before);
    }

    @Test
    void aFailureIsTriedAgainLaterAndLater() {
        cluster.complete(backup(1, Duration.ofMinutes(1)));
        cluster.pass(TARGET);
        long last = 0;
        for (int i = 2; i < 7; i++) {
            cluster.end(backup(i, Duration.ofMinutes(1)), JobState.FAILED, "no agent");
            long pause = point().dueMicros() - cluster.now();
            assertThat(pause).isGreaterThan(last).isLessThanOrEqualTo(TARGET.toMillis() * 1000);
            last = pause;
        }
    }

    @Test
    void whatCannotBeHeldIsSaidWithTheReason() {
        cluster.complete(backup(1, Duration.ofHours(4)));
        assertThat(point().isTooSlow()).isTrue();
        assertThat(HealthChecks.evaluate(BackupFreshness.facts(cluster.lookup(), now()), cluster.now()))
                .filteredOn(need -> need.kind().equals("rpo"))
                .extracting(Need::what)
                .anyMatch(text -> text.contains("allows 3h. Its backups take 4 h"));
    }

    /** However long backups take, up to a third of the target, no more than the target would ever be lost. */
    @Test
    void theTargetIsHeldThroughTwoDays() {
        for (int seed = 0; seed < 10; seed++) {
            Random random = new Random(seed);
            TestCluster played = create();
            cluster = played;
            FakeLeader leader = new FakeLeader(_ -> {});
            JobScheduler scheduler = leader.scheduler(played::state, this::now);
            Deque<Requests.Backup> fired = new ArrayDeque<>();
            leader.start = fired::add;
            Instant end = now().plus(Duration.ofDays(2));
            boolean first = true;
            while (now().isBefore(end)) {
                scheduler.runOnce();
                List<Requests.Backup> begun = List.copyOf(fired);
                fired.clear();
                for (Requests.Backup backup : begun) {
                    UUID client = UUID.fromString(backup.client());
                    JobRecord like = played.open(
                            JobPlanner.backup(
                                    played.lookup(),
                                    played.lookup().client(client).orElseThrow(),
                                    "/data",
                                    Objects.requireNonNull(backup.operation()),
                                    JobPlanner.pieceIdFor(backup.operation())),
                            "backup",
                            client,
                            backup.level());
                    played.pass(Duration.ofSeconds(random.nextInt(1_800)));
                    played.complete(like);
                }
                if (!first) {
                    RpoCompliance point = point();
                    assertThat(point.isMissed(played.now()))
                            .as("seed %d at %s", seed, now())
                            .isFalse();
                }
                first = false;
                played.pass(Duration.ofSeconds(60));
            }
        }
    }

    @Test
    void aClockThatWasAheadForOneRoundStopsNoBackups() {
        AtomicReference<Instant> clock = new AtomicReference<>(now().plus(Duration.ofDays(40)));
        FakeLeader leader = new FakeLeader(_ -> {});
        JobScheduler scheduler = leader.scheduler(cluster::state, clock::get);
        scheduler.runOnce();
        Deque<Requests.Backup> fired = new ArrayDeque<>();
        leader.start = fired::add;
        cluster.pass(TARGET);
        clock.set(now());
        scheduler.runOnce();
        assertThat(fired).isNotEmpty();
    }

    @Test
    void aBackupHoldsTheTargetOnlyWhereThePolicyWantsIt() {
        cluster.set(new UUID(0x70, 1), Map.of("greenAt", "dr-data"));
        JobRecord job = cluster.complete(backup(1, Duration.ofMinutes(1)));
        assertThat(point().isMissed(cluster.now())).isTrue();
        assertThat(point().dueMicros()).as("another backup would not help").isGreaterThan(cluster.now());
        cluster.markProtected(job);
        assertThat(point().isMissed(cluster.now())).isFalse();
    }
}
