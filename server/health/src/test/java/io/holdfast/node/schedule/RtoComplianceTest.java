package io.holdfast.node.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Clients that must be restored within an hour; each of their backups has 1,000 bytes in 7 files. */
class RtoComplianceTest {
    private final TestCluster cluster = TestCluster.create().set(new UUID(0x70, 1), Map.of("rto", "1h"));
    private JobRecord backup = backUp(Uuid7.of(1, 2, 3));

    private JobRecord backUp(UUID id) {
        StateQueries lookup = cluster.lookup();
        Job job = JobPlanner.backup(lookup, lookup.client("crit"), "/data", id, JobPlanner.pieceIdFor(id));
        return cluster.complete(cluster.open(job, "backup", TestCluster.CRIT, "full"));
    }

    private void restore(int number, Duration takes, long files, long bytes) {
        restore(TestCluster.CRIT, number, takes, files, bytes);
    }

    private void restore(UUID onto, int number, Duration takes, long files, long bytes) {
        restore(onto, RestoreSpec.to("/restore"), number, takes, files, bytes);
    }

    private void restore(UUID onto, RestoreSpec spec, int number, Duration takes, long files, long bytes) {
        StateQueries lookup = cluster.lookup();
        Job job = JobPlanner.restore(
                backup.row().orElseThrow(),
                lookup.client(onto).orElseThrow(),
                spec.withOverwrite(Overwrite.ALWAYS),
                TestCluster.jobId(number));
        JobRecord open = cluster.open(job, "restore", onto, "");
        cluster.pass(takes);
        cluster.apply(new StateCommand.JobEnded(
                open.id(),
                JobState.COMPLETE,
                Optional.empty(),
                Optional.empty(),
                new JobTotals(files, 0, bytes, bytes, 0, 0, 0),
                "",
                Optional.empty()));
    }

    private RtoCompliance time() {
        return Objects.requireNonNull(RtoCompliance.byClient(cluster.lookup()).get(TestCluster.CRIT));
    }

    private Duration takes() {
        return time().measured().orElseThrow().duration();
    }

    private Instant now() {
        return Instant.EPOCH.plus(cluster.now(), ChronoUnit.MICROS);
    }

    private ClientView.Rto shown() {
        return Objects.requireNonNull(BackupFreshness.clients(cluster.lookup(), now()).stream()
                .filter(c -> c.id().equals(TestCluster.CRIT))
                .findFirst()
                .orElseThrow()
                .rto());
    }

    private List<Need> needs() {
        return HealthChecks.evaluate(BackupFreshness.facts(cluster.lookup(), now()), cluster.now()).stream()
                .filter(n -> n.kind().equals("rto"))
                .toList();
    }

    @Test
    void withoutAnRtoThereIsNoResult() {
        assertThat(RtoCompliance.byClient(TestCluster.create().lookup())).isEmpty();
    }

    @Test
    void withoutARestoreNothingIsClaimed() {
        restore(2, Duration.ofSeconds(3), 1, 99); // a file or two tell nothing
        assertThat(time().measured()).isEmpty();
        assertThat(shown()).isEqualTo(new ClientView.Rto("1h", null, null, null));
        assertThat(needs()).isEmpty();
    }

    @Test
    void theNewestRestoreTellsInProportion() {
        restore(2, Duration.ofMinutes(59), 7, 1000);
        restore(3, Duration.ofMinutes(10), 7, 500);
        assertThat(takes()).isCloseTo(Duration.ofMinutes(20), Duration.ofSeconds(5));
        restore(4, Duration.ofMinutes(10), 1, 1000);
        assertThat(takes()).as("small files").isCloseTo(Duration.ofMinutes(70), Duration.ofSeconds(10));
    }

    @Test
    void aDumpAndTheFilesBesideItAreMeasuredApart() {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "/data\nmariadb://crm"));
        StateQueries lookup = cluster.lookup();
        UUID id = Uuid7.of(2, 3, 4);
        Job job = JobPlanner.backup(lookup, lookup.client("crit"), id, JobPlanner.pieceIdFor(id));
        backup = cluster.complete(
                cluster.open(job, "backup", TestCluster.CRIT, "full"), 500, Map.of("sourceFiles", "499\n800"));

        RestoreSpec dump = RestoreSpec.to("mariadb://crm").withPaths("mariadb:/crm", List.of());
        restore(TestCluster.CRIT, dump, 2, Duration.ofMinutes(10), 1, 800);
        assertThat(time().measured()).as("no restore of files yet").isEmpty();

        restore(3, Duration.ofMinutes(2), 500, 200);
        assertThat(takes()).isCloseTo(Duration.ofMinutes(12), Duration.ofSeconds(5));
    }

    @Test
    void whatTakesTooLongIsTold() {
        restore(2, Duration.ofMinutes(90), 7, 1000);
        assertThat(shown().held()).isFalse();
        assertThat(needs()).singleElement().satisfies(need -> {
            assertThat(need.what()).contains("client crit").contains("allows 1h");
            assertThat(need.next()).isEqualTo("holdfast client show crit");
        });
    }

    /** Its agent says how much it has written, and takes as long as it likes. */
    @Test
    void aRestoreOntoAnotherClientTellsNothing() {
        restore(2, Duration.ofMinutes(10), 7, 1000);
        restore(TestCluster.NONCRIT, 3, Duration.ofHours(9), 7, 1000);
        assertThat(takes()).isCloseTo(Duration.ofMinutes(10), Duration.ofSeconds(5));
    }
}
