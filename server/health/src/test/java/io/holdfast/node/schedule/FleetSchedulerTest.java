package io.holdfast.node.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.jobs.JobDrainPlanner;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobSlots;
import io.holdfast.node.jobs.StorageCapacity;
import io.holdfast.node.jobs.WaitReason;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The scheduler with forty clients in two networks, of which each tenth is critical; all have a stand-in at DR. */
class FleetSchedulerTest {
    private static final Instant OPENS = Instant.parse("2023-11-15T22:00:00Z");

    private TestCluster cluster = TestCluster.create().delete(TestCluster.CRIT).delete(TestCluster.NONCRIT);
    private Instant now = OPENS.minusSeconds(5);
    private FakeLeader leader;
    private JobScheduler scheduler = leader();
    private final List<JobRecord> begun = new ArrayList<>();

    @BeforeEach
    void fleet() {
        for (int n = 0; n < 40; n++) {
            String host = "." + n % 2 + "." + (n + 1) + ":3456";
            cluster.put(new ClientResource(
                            "c" + n,
                            Endpoint.parse("10.1" + host),
                            Optional.of(Endpoint.parse("10.2" + host)),
                            List.of("/data"),
                            n % 10 == 9,
                            "ada",
                            "main",
                            "daily",
                            Optional.empty(),
                            false,
                            BackupRules.NONE,
                            Optional.empty(),
                            false,
                            ClientResource.DEFAULT_AWAY_LIMIT,
                            false,
                            false,
                            false)
                    .toResource(Uuid7.of(OPENS.minus(Duration.ofHours(12)).toEpochMilli(), n, n)));
        }
        plan(Map.of("cron", "0 22 * * *"));
    }

    private void plan(Map<String, String> fields) {
        cluster.set(TestCluster.NIGHTLY, fields);
    }

    private JobScheduler leader() {
        leader = new FakeLeader(this::open);
        return leader.scheduler(() -> cluster.state(), () -> now);
    }

    private void open(Requests.Backup backup) {
        cluster.pass(Duration.ofMillis(Math.max(0, now.toEpochMilli() - cluster.now() / 1000)));
        StateQueries.Client client = cluster.lookup().client(backup.client());
        UUID job = backup.operation();
        begun.add(cluster.open(
                JobPlanner.backup(cluster.lookup(), client, job, JobPlanner.pieceIdFor(job)),
                "backup",
                client.id(),
                backup.level()));
    }

    private void run(Duration time, boolean jobsEnd) {
        for (Instant end = now.plus(time); now.isBefore(end); ) {
            now = now.plusSeconds(10);
            scheduler.runOnce();
            if (jobsEnd) {
                cluster.state().openJobs().forEach(job -> cluster.markProtected(cluster.complete(job)));
            }
        }
    }

    private boolean isCritical(JobRecord job) {
        return cluster.lookup().client(job.client()).orElseThrow().view().critical();
    }

    private List<Fact> late() {
        return BackupFreshness.facts(cluster.lookup(), now).stream()
                .filter(fact -> fact instanceof Fact.Backup backup
                        && backup.openMicros().isEmpty())
                .toList();
    }

    @Test
    void aWindowSpreadsTheStartsAsTheListOfClientsForetells() {
        plan(Map.of("window", "22:00-23:00"));
        Map<UUID, Long> foretold = BackupFreshness.clients(cluster.lookup(), now).stream()
                .collect(Collectors.toMap(ClientView::id, c -> c.nextBackup().micros()));

        run(Duration.ofMinutes(20), true);
        assertThat(begun).hasSizeBetween(10, 30);
        assertThat(begun.subList(0, 4)).allMatch(this::isCritical);
        assertThat(late()).as("who waits is not missed").isEmpty();
        scheduler = leader();
        run(Duration.ofMinutes(45), true);

        assertThat(begun)
                .hasSize(40)
                .allSatisfy(job -> assertThat(job.openedMicros() - foretold.get(job.client()))
                        .isBetween(0L, 60 * TestCluster.SECOND));
    }

    private UUID onlyRoamingClient() {
        UUID laptop = cluster.lookup().client("c0").id();
        cluster.lookup().clients().stream()
                .filter(client -> !client.id().equals(laptop))
                .forEach(client -> cluster.delete(client.id()));
        cluster.set(laptop, Map.of("roaming", "true", "awayLimit", "3d"));
        return laptop;
    }

    @Test
    void aRoamingClientIsBackedUpWhenItIsBackAndReportedOnlyAfterItsLimit() {
        UUID laptop = onlyRoamingClient();
        plan(Map.of("window", "22:00-23:00"));

        run(Duration.ofHours(59), true);
        assertThat(begun).isEmpty();
        assertThat(BackupFreshness.facts(cluster.lookup(), now)).isEmpty();
        run(Duration.ofHours(2), true);
        assertThat(BackupFreshness.facts(cluster.lookup(), now))
                .singleElement()
                .asString()
                .contains("missed-backup", "its limit of 3d has passed");

        leader.isConnected = laptop::equals;
        run(Duration.ofHours(1), true);
        assertThat(begun).as("once, and outside its window").hasSize(1);
        assertThat(BackupFreshness.facts(cluster.lookup(), now)).isEmpty();
    }

    @Test
    void interruptedBackupsOfARoamingClientAreRepeatedEverMoreSlowly() {
        leader.isConnected = onlyRoamingClient()::equals;

        for (int round = 0; round < 360; round++) {
            run(Duration.ofSeconds(10), false);
            cluster.state()
                    .openJobs()
                    .forEach(job -> cluster.apply(new StateCommand.JobEnded(
                            job.id(),
                            JobState.CANCELLED,
                            Optional.empty(),
                            Optional.empty(),
                            JobTotals.NONE,
                            "Interrupted: the client is away",
                            EndReason.INTERRUPTED,
                            Optional.empty())));
        }

        assertThat(begun).hasSizeBetween(8, 10);
    }

    @Test
    void whomTheLimitsHoldBackUntilTheWindowClosesIsMissed() {
        plan(Map.of("window", "22:00-22:30", "perNetwork", "3"));

        run(Duration.ofMinutes(31), false);

        assertThat(begun)
                .as("three of each network, and one beside the overdue ones")
                .hasSize(8);
        int started = begun.size();
        run(Duration.ofMinutes(5), true);
        scheduler = leader();
        run(Duration.ofMinutes(1), true);

        assertThat(begun).hasSize(started);
        assertThat(late()).hasSize(40 - started);
    }

    @Test
    void afterAFailoverCriticalClientsGoFirstAndNobodyIsLeftOut() {
        run(Duration.ofMinutes(10), false);
        assertThat(begun).hasSize(StorageCapacity.UNKNOWN.maxScheduledBackups());
        assertThat(late()).as("who waits behind others is not missed").isEmpty();
        JobRecord safe = cluster.markProtected(cluster.complete(begun.get(5)));
        cluster.complete(begun.get(6)); // its piece has not reached DR
        begun.clear();

        cluster = cluster.failover(new Epoch(2, Site.DR));
        scheduler = leader();
        run(Duration.ofMinutes(1), false);
        assertThat(begun).as("no stampede").hasSize(StorageCapacity.UNKNOWN.maxScheduledBackups());
        assertThat(begun.subList(0, 4)).allMatch(this::isCritical);
        run(Duration.ofMinutes(2), true);
        scheduler = leader();
        run(Duration.ofMinutes(1), true);

        assertThat(begun)
                .extracting(JobRecord::client)
                .hasSize(39)
                .doesNotHaveDuplicates()
                .doesNotContain(safe.client());
    }

    @Test
    void aStartThatMeetsAnElectionIsTriedAgain() {
        leader.start = _ -> {
            throw new ApiException(ApiException.Kind.UNAVAILABLE, "nobody leads", "wait");
        };
        run(Duration.ofSeconds(10), true);
        leader.start = this::open;
        run(Duration.ofMinutes(1), true);

        assertThat(begun).hasSize(40);
    }

    @Test
    void whatSomebodyHasCancelledIsNotStartedAgain() {
        plan(Map.of("perGroup", "1"));
        run(Duration.ofSeconds(10), false);
        JobRecord cancelled = cluster.end(begun.removeFirst(), JobState.CANCELLED, "on request");

        cluster = cluster.failover(new Epoch(2, Site.DR));
        scheduler = leader();
        run(Duration.ofMinutes(10), true);

        assertThat(begun).extracting(JobRecord::client).hasSize(39).doesNotContain(cancelled.client());
    }

    @Test
    void asManyBeginAsTheStorageTakesAndTheOthersSayWhy() {
        leader.capacity = new StorageCapacity(2, 16);
        run(Duration.ofMinutes(10), false);
        assertThat(begun).hasSize(2).allMatch(this::isCritical);
        assertThat(late()).isEmpty();
        assertThat(waits()).containsExactly("stream 38");

        leader.capacity = new StorageCapacity(34, 16);
        run(Duration.ofSeconds(10), false);
        assertThat(begun).as("four are left for manual backups").hasSize(30);
        assertThat(waits()).containsExactly("stream 10");
    }

    @Test
    void backupsThatAreSlowToStartSlowTheNextOnes() {
        leader.capacity = new StorageCapacity(100, 16);
        leader.isReading = false;
        run(Duration.ofSeconds(10), false);
        now = now.plusSeconds(1);
        scheduler.runOnce();
        assertThat(waits()).containsExactly("start 8");

        run(Duration.ofSeconds(20), false);
        assertThat(begun).as("a slow hook holds up nobody for long").hasSize(40);
    }

    @Test
    void aSchedulesLimitIsToldApartFromAFullStorage() {
        plan(Map.of("cron", "0 22 * * *", "perNetwork", "3"));
        run(Duration.ofMinutes(1), false);
        assertThat(waits()).containsExactly("schedule 34");
        run(Duration.ofMinutes(2), true);
        assertThat(waits()).isEmpty();
    }

    private List<String> waits() {
        return WaitReason.count(scheduler.waitReasons()).stream()
                .map(some -> some.kind() + " " + some.jobs())
                .toList();
    }

    @Test
    void deadAgentsTakeNoPlaceAndASilentCatalogGetsNoBackup() {
        Set<Endpoint> silent = new HashSet<>(cluster.lookup().catalogAddresses());
        leader.isAtWork = _ -> false;
        leader.silentCatalogs = silent;
        run(Duration.ofMinutes(1), false);
        assertThat(begun).isEmpty();

        silent.clear();
        run(Duration.ofMinutes(2), false);

        assertThat(begun).hasSize(40);
    }

    /** 20,000 jobs of other clients have pushed all others out of the record. */
    @Test
    @Tag("slow")
    void aNewLeaderDoesNotRepeatWhatTheRecordHasForgotten() {
        run(Duration.ofMinutes(1), true);
        JobRecord busy = begun.getFirst();
        for (int n = 0; n < ClusterState.MAX_JOBS; n++) {
            Job job = new Job(
                    Uuid7.of(now.toEpochMilli() + n, 1, 1),
                    Optional.empty(),
                    busy.job().pairs());
            cluster.end(cluster.open(job, "restore", new UUID(7, n), ""), JobState.FAILED, "");
        }
        assertThat(cluster.state().jobsOf(begun.getLast().client())).isEmpty();

        scheduler = leader();
        run(Duration.ofMinutes(1), true);

        assertThat(begun).hasSize(40);
    }

    /** Ends all open jobs but those of one client. */
    private void runBeside(UUID thief, Duration time) {
        for (Instant end = now.plus(time); now.isBefore(end); ) {
            run(Duration.ofSeconds(10), false);
            cluster.state().openJobs().stream()
                    .filter(job -> !job.client().equals(thief))
                    .forEach(job -> cluster.markProtected(cluster.complete(job)));
        }
    }

    @Test
    void aBackupThatNeverEndsDoesNotStarveOthers() {
        plan(Map.of("window", "22:00-23:00", "perStorage", "1"));
        run(Duration.ofSeconds(10), false);
        UUID thief = begun.getFirst().client();

        runBeside(thief, Duration.ofMinutes(14));
        assertThat(begun).as("the limit holds while he has his share").hasSize(1);

        runBeside(thief, Duration.ofMinutes(46));
        assertThat(begun).hasSize(40);
    }

    @Test
    void aClientThatEndsJustInTimeAndRestartsDoesNotStarveOthers() {
        plan(Map.of("cron", "0,50 22 * * *", "perStorage", "1"));
        run(Duration.ofSeconds(10), false);
        UUID thief = begun.getFirst().client();
        runBeside(thief, Duration.ofMinutes(49));
        cluster.pass(Duration.ofMinutes(49)).end(begun.removeFirst(), JobState.FAILED, "");
        now = now.plusSeconds(30);

        runBeside(thief, Duration.ofMinutes(25));

        assertThat(begun).extracting(JobRecord::client).contains(thief);
        assertThat(begun.stream().map(JobRecord::client).distinct()).hasSize(40);
    }

    @Test
    void whoLetsHisBackupFailIsNotTheFirstForThat() {
        plan(Map.of("cron", "0,30 22 * * *", "perStorage", "1"));
        while (begun.size() < 40) {
            run(Duration.ofSeconds(10), false);
            JobRecord job = begun.getLast();
            var _ = begun.size() < 40 ? cluster.complete(job) : cluster.end(job, JobState.FAILED, "");
        }
        UUID thief = begun.getLast().client();

        run(Duration.ofMinutes(35), true);

        assertThat(begun).hasSize(80);
        assertThat(begun.getLast().client()).isEqualTo(thief);
    }

    @Test
    void aClientCountsOnceInALaneHoweverManyBackupsItKeepsOpen() {
        plan(Map.of("perStorage", "3"));
        UUID thief = cluster.lookup().client("c0").id();
        cluster.pass(Duration.ofMillis(now.toEpochMilli() - cluster.now() / 1000));
        for (int n = 1; n <= 3; n++) {
            cluster.backup(thief, n);
        }

        run(Duration.ofMinutes(1), false);

        assertThat(begun).hasSize(2);
    }

    /** Its agent says that a planned move has stopped it, and never ends the job that goes on with it. */
    @Test
    void whoFeignsAMoveGetsNoneOfThePlacesThatAreLeftToRestores() {
        plan(Map.of("cron", "0,1,2,3,4 22 * * *"));
        UUID thief = cluster.lookup().client("c9").id();
        for (int start = 0; start < JobSlots.MAX_JOBS_PER_CLIENT; start++) {
            runBeside(thief, Duration.ofSeconds(start == 0 ? 50 : 60));
            for (JobRecord job : cluster.state().openJobs()) {
                if (job.continues().isEmpty()) {
                    JobRecord stopped = cluster.end(job, JobState.CHECKPOINTED, "");
                    cluster.apply(JobDrainPlanner.successor(
                            cluster.lookup(), stopped, cluster.lookup().client("c9")));
                }
            }
        }
        leader.isAtWork = id -> cluster.job(id).continues().isPresent()
                || !cluster.job(id).client().equals(thief);

        run(Duration.ofSeconds(30), false);

        assertThat(cluster.state().openJobs()).hasSize(StorageCapacity.UNKNOWN.maxScheduledBackups());
        assertThat(cluster.state().openJobs())
                .filteredOn(j -> j.client().equals(thief))
                .hasSize(1);
    }
}
