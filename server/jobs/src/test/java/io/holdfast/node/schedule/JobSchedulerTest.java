package io.holdfast.node.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The cluster's clients are backed up every night at 02:30 in Berlin, which is 01:30 in winter. */
class JobSchedulerTest {
    private static final Instant DUE = Instant.parse("2026-01-15T01:30:00Z");

    private final TestCluster cluster = TestCluster.create().put(nightly().toResource(TestCluster.NIGHTLY));
    private final List<Requests.Backup> fired = new ArrayList<>();
    private Instant now = DUE.minusSeconds(5);

    private static ScheduleResource nightly() {
        return new ScheduleResource(
                "nightly", CronSchedule.parse("30 2 * * *"), ZoneId.of("Europe/Berlin"), "incremental");
    }

    private JobScheduler scheduler(TestCluster of) {
        return new FakeLeader(fired::add).scheduler(of::state, () -> now);
    }

    /** A round every second, as the leader's loop makes them. */
    private void run(JobScheduler scheduler, int seconds) {
        for (int i = 0; i < seconds; i++) {
            now = now.plusSeconds(1);
            scheduler.runOnce();
        }
    }

    @Test
    void eachClientIsBackedUpOnceWhenItIsDue() {
        JobScheduler scheduler = scheduler(cluster);
        run(scheduler, 4);
        assertThat(fired).isEmpty();
        run(scheduler, 1);
        assertThat(fired)
                .extracting(Requests.Backup::client)
                .containsExactlyInAnyOrder(TestCluster.CRIT.toString(), TestCluster.NONCRIT.toString());
        assertThat(fired).extracting(Requests.Backup::level).containsOnly("incremental");
        scheduler.runOnce();
        run(scheduler, 300);
        assertThat(fired).hasSize(2);
    }

    @Test
    void theNextNightIsAnotherJob() {
        JobScheduler scheduler = scheduler(cluster);
        run(scheduler, 10);
        now = DUE.plusSeconds(86_395);
        scheduler.runOnce();
        run(scheduler, 10);
        assertThat(fired).hasSize(4);
        assertThat(fired).extracting(Requests.Backup::operation).doesNotHaveDuplicates();
    }

    /** The lead moved within the minute: the second leader finds the first one's job. */
    @Test
    void whatAnotherLeaderHasStartedIsNotStartedAgain() {
        run(scheduler(cluster), 10);
        List<Requests.Backup> first = List.copyOf(fired);
        fired.clear();
        now = DUE.minusSeconds(5);
        run(scheduler(cluster), 10);
        assertThat(fired).containsExactlyInAnyOrderElementsOf(first);
        fired.clear();
        first.forEach(this::open);
        now = DUE.minusSeconds(5);
        run(scheduler(cluster), 10);
        assertThat(fired).isEmpty();
    }

    @Test
    void whileTheLastOneRunsNoOtherIsStarted() {
        JobScheduler scheduler = scheduler(cluster);
        run(scheduler, 10);
        open(fired.getFirst());
        String busy = fired.getFirst().client();
        fired.clear();
        now = DUE.plusSeconds(86_395);
        scheduler.runOnce();
        run(scheduler, 10);
        assertThat(fired).extracting(Requests.Backup::client).hasSize(1).doesNotContain(busy);
    }

    private void open(Requests.Backup backup) {
        UUID client = UUID.fromString(backup.client());
        UUID job = Objects.requireNonNull(backup.operation());
        StateQueries lookup = cluster.lookup();
        cluster.open(
                JobPlanner.backup(
                        lookup,
                        lookup.client(client).orElseThrow(),
                        "/data",
                        job,
                        TestCluster.pieceId(client.hashCode())),
                "backup",
                client,
                "incremental");
    }

    @Test
    void aClientThatIsSuspendedAtDrIsNotBackedUpThere() {
        run(scheduler(cluster.failover(new Epoch(2, Site.DR))), 10);
        assertThat(fired).extracting(Requests.Backup::client).containsExactly(TestCluster.CRIT.toString());
    }

    @Test
    void aRefusalStopsNobodyElseAndAGroupOfAnotherKindOfScheduleIsNotBackedUp() {
        JobScheduler scheduler = new FakeLeader(backup -> {
                    fired.add(backup);
                    throw new ApiException(ApiException.Kind.UNAVAILABLE, "nobody leads", "wait");
                })
                .scheduler(cluster::state, () -> now);
        run(scheduler, 10);
        assertThat(fired).hasSize(2);
        cluster.put(new ScheduleResource("nightly", nightly().cron(), nightly().zone(), ScheduleResource.REHEARSAL)
                .toResource(TestCluster.NIGHTLY));
        now = DUE.plusSeconds(86_395);
        scheduler.runOnce();
        run(scheduler, 10);
        assertThat(fired).hasSize(2);
    }

    @Test
    void whatBecameDueInATimeWithoutALeaderIsMadeUpForOnce() {
        JobScheduler scheduler = scheduler(cluster);
        run(scheduler, 10);
        fired.forEach(this::complete);
        fired.clear();
        now = DUE.plusSeconds(5 * 86_400 + 3600);
        run(scheduler, 3);
        assertThat(fired)
                .extracting(Requests.Backup::operation)
                .hasSize(2)
                .allSatisfy(id -> assertThat(Uuid7.epochMillis(id))
                        .isEqualTo(DUE.plusSeconds(5 * 86_400).toEpochMilli()));
        fired.forEach(this::complete);
        fired.clear();
        run(scheduler(cluster), 3); // the next leader
        assertThat(fired).isEmpty();
    }

    /** The server was started again over the very minute. */
    @Test
    void aNewLeaderMakesUpForWhatFellIntoItsStart() {
        run(scheduler(cluster), 10);
        fired.forEach(this::complete);
        fired.clear();
        now = DUE.plusSeconds(86_400 + 20);
        run(scheduler(cluster), 3);
        assertThat(fired).hasSize(2);
    }

    private void complete(Requests.Backup backup) {
        open(backup);
        cluster.complete(
                cluster.state().job(Objects.requireNonNull(backup.operation())).orElseThrow());
    }
}
