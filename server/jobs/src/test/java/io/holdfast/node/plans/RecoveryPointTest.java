package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Job;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecoveryPointTest {
    private static final long MOMENT = 600;

    @ParameterizedTest
    @CsvSource({
        "mariadb://crm, 600, true, true",
        "pgwal://main, 600, true, true",
        "pgwal://main, , true, true",
        "mariadb://crm, 600, false, false",
        "mariadb://crm, 597, true, false",
        "/data, 600, true, false",
        "/data, 603, true, true"
    })
    void aLogThatIsCutAtItsLastChangeMayHaveMore(String source, Long changed, boolean isCut, boolean hasMore) {
        TestCluster cluster = TestCluster.create();
        Job job = JobPlanner.backup(
                cluster.lookup(),
                cluster.lookup().client("crit"),
                source,
                TestCluster.jobId(1),
                TestCluster.pieceId(1));
        Map<String, String> fields = changed == null
                ? Map.of(Coverage.FIELD, "0-" + MOMENT)
                : Map.of(Coverage.FIELD, "0-" + Math.max(MOMENT, changed), Continuous.CHANGED, changed.toString());
        CatalogRecord backup = cluster.complete(
                        cluster.open(job, "backup", TestCluster.CRIT, Continuous.LEVEL), 1, fields)
                .row()
                .orElseThrow();
        Optional<Instant> until = Optional.of(Instant.ofEpochSecond(MOMENT)).filter(_ -> isCut);

        assertThat(RecoveryPoint.hasChangesBeyond(backup, until, MOMENT * TestCluster.SECOND))
                .isEqualTo(hasMore);
    }
}
