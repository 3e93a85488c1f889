package io.holdfast.node.history;

import static io.holdfast.node.state.TestCluster.CRIT;
import static io.holdfast.node.state.TestCluster.NONCRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobSearchApi.Found;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobSearchApi.Search;
import io.holdfast.node.api.JobView;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.RestoreSpec;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JobQueriesTest {
    private final TestCluster cluster = TestCluster.create();

    private JobQueries rows() {
        return new JobQueries(cluster.state(), JobRecord::isProtected);
    }

    private Found find(Search search) {
        return rows().search(search, _ -> true, Map::of, cluster.now());
    }

    @Test
    void runningJobsComeFirstAndCountsAreOfAllPages() {
        cluster.backup(CRIT, 0);
        long from = cluster.pass(Duration.ofDays(2)).now();
        for (int n = 1; n <= 60; n++) {
            cluster.end(cluster.backup(NONCRIT, n), JobState.FAILED, "Disk " + n + "!");
        }
        cluster.complete(cluster.backup(CRIT, 61));
        Search all = new Search(null, null, null, null, from, null, 0);

        assertThat(find(all).rows()).hasSize(50).extracting(Row::outcome).startsWith("running", "one-site", "failed");
        assertThat(find(all).hours().getLast().failed()).isEqualTo(60);
        Found failed = find(new Search(null, null, null, "failed", from, null, 50));
        assertThat(failed.rows()).hasSize(10);
        assertThat(failed.outcomes()).isEqualTo(Map.of("running", 1, "one-site", 1, "failed", 60));
        assertThat(find(new Search("dISK 7!", null, null, null, 0, null, 0)).rows())
                .extracting(Row::id)
                .containsExactly(TestCluster.jobId(7));
        assertThat(rows().search(all, CRIT::equals, Map::of, cluster.now()).count("failed"))
                .isZero();
        assertThat(rows().consecutiveFailures(cluster.job(TestCluster.jobId(3))))
                .isEqualTo(3);
    }

    @Test
    void aRestoreTellsNoNamesAndADryRunSaysWhatItIs() {
        CatalogRecord piece = cluster.complete(cluster.backup(CRIT, 1)).row().orElseThrow();
        var dry = JobPlanner.restore(
                piece,
                cluster.lookup().client("crit"),
                RestoreSpec.to("/to").with(RestoreSpec.Flag.DRY_RUN),
                TestCluster.jobId(2));
        JobRecord job = cluster.end(cluster.open(dry, "restore", CRIT, ""), JobState.FAILED, "/to/secret exists");

        assertThat(rows().row(job, null)).extracting(Row::kind, Row::message).containsExactly("dry run", "");
        assertThat(find(new Search("secret", null, null, null, 0, null, 0)).matching())
                .isZero();
    }

    @Test
    void howFarABackupIsFollowsFromTheOneBefore() {
        JobRecord first = cluster.backup(CRIT, 1);
        assertThat(rows().row(first, read(250)).part()).isNull();
        cluster.complete(first);
        JobRecord second = cluster.backup(CRIT, 2);
        assertThat(rows().row(second, read(250)).part()).isEqualTo(0.25);
        assertThat(rows().row(second, read(1001)).part()).isNull();
    }

    @Test
    void continuousJobsBetweenFailedBackupsDoNotEndTheirRun() {
        cluster.end(cluster.backup(CRIT, 1), JobState.FAILED, "no");
        cluster.complete(cluster.backup(CRIT, 2, Continuous.LEVEL));
        JobRecord last = cluster.end(cluster.backup(CRIT, 3), JobState.FAILED, "no");
        assertThat(rows().consecutiveFailures(last)).isEqualTo(2);
    }

    private static JobView.Progress read(long bytes) {
        return new JobView.Progress("send", 1, 0, bytes, 0, 0, 0, 0, 0, 1, 1, null);
    }
}
