package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ContinuousPlannerTest {
    private final TestCluster cluster = TestCluster.create();

    private static Resource continuousClient(int number) {
        Resource plain = TestCluster.client("c" + number, "127.10.12.1:" + (4000 + number), "")
                .toResource(new UUID(9, number));
        Map<String, String> info = new HashMap<>(plain.info());
        info.put(ClientResource.CONTINUOUS_KEY, "true");
        return new Resource(
                plain.id(),
                plain.domain(),
                plain.category(),
                plain.name(),
                plain.type(),
                info,
                plain.catalog(),
                plain.optional());
    }

    @Test
    void aClusterTakesFiveHundredSources() {
        for (int number = 0; number < 500; number++) {
            ContinuousPlanner.requireWithinLimit(cluster.state(), continuousClient(number));
            cluster.put(continuousClient(number));
        }
        ContinuousPlanner.requireWithinLimit(cluster.state(), continuousClient(7));
        assertThatThrownBy(() -> ContinuousPlanner.requireWithinLimit(cluster.state(), continuousClient(500)))
                .hasMessageContaining("at most 500 sources");
    }

    @Test
    void aStandInThatFollowsCheckpointsLeavesOneJob() {
        CatalogRecord piece =
                cluster.complete(cluster.backup(TestCluster.CRIT, 1)).row().orElseThrow();
        for (int number = 2; number <= 5; number++) {
            Job plain = JobPlanner.restore(
                    piece, cluster.lookup().client("crit"), RestoreSpec.to("/to"), TestCluster.jobId(number));
            Identifier input = plain.input()
                    .withParams(List.of(Identifier.keyValue(
                            RestoreSpec.CHECKPOINT_PARAM,
                            TestCluster.chunkId(number).toString())));
            JobRecord update = cluster.open(
                    number == 2 ? plain : Job.of(plain.id(), input, plain.output()), "restore", TestCluster.CRIT, "");
            cluster.end(update, JobState.COMPLETE, "");
        }
        assertThat(cluster.reread().state().jobsOf(TestCluster.CRIT))
                .extracting(JobRecord::id)
                .containsExactly(TestCluster.jobId(5), TestCluster.jobId(2), TestCluster.jobId(1));
    }
}
