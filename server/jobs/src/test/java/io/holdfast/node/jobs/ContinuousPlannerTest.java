package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Uuid7;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ContinuousPlannerTest {
    private final TestCluster cluster = TestCluster.create();

    private static Resource continuousClient(int number) {
        return client(number, Map.of(ClientResource.CONTINUOUS_KEY, "true"));
    }

    private static Resource shippingClient(int number) {
        return client(number, Map.of("shipWal", "true", "sourcePath", "pgbase://main"));
    }

    private static Resource client(int number, Map<String, String> fields) {
        Resource plain = TestCluster.client("c" + number, "127.10.12.1:" + (4000 + number), "")
                .toResource(new UUID(9, number));
        Map<String, String> info = new HashMap<>(plain.info());
        info.putAll(fields);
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
    void aClusterBeyondTheLimitKeepsItsShippedServersAndTakesNoMore() {
        IntStream.range(0, 502).forEach(number -> cluster.put(shippingClient(number)));

        ContinuousPlanner.requireWithinLimit(cluster.state(), shippingClient(7));
        assertThat(exceededLimit("c501", "pgbase://main")).isEmpty();
        assertThatThrownBy(() -> ContinuousPlanner.requireWithinLimit(cluster.state(), shippingClient(502)))
                .hasMessageContaining("at most 500 sources");
    }

    @Test
    void guestsThatAreFoundLaterGetTheRoomThatIsLeft() {
        IntStream.range(0, 499).forEach(number -> cluster.put(continuousClient(number)));
        cluster.put(client(499, Map.of(ClientResource.CONTINUOUS_KEY, "true", "sourcePath", "libvirt://*")));
        StateQueries.Client host = cluster.lookup().client("c499");
        find(host, "old");
        assertThat(exceededLimit("c499", "libvirt://old")).isEmpty();
        cluster.open(
                ContinuousPlanner.job(cluster.lookup(), host, "libvirt://old", Uuid7.of(1, 1, 1)),
                "backup",
                host.id(),
                Continuous.LEVEL);

        find(host, "new");
        find(host, "recent");

        assertThat(exceededLimit("c499", "libvirt://old")).isEmpty();
        assertThat(exceededLimit("c499", "libvirt://new").orElseThrow()).contains("at most 500 sources");
        assertThat(exceededLimit("c499", "libvirt://recent")).isPresent();
        assertThat(exceededLimit("c498", "/data")).isEmpty();
    }

    private void find(StateQueries.Client host, String guest) {
        cluster.apply(FoundGuests.of(cluster.state(), host)
                .orElseThrow()
                .with(List.of(guest), GuestState.PRESENT)
                .toCommand());
    }

    private Optional<String> exceededLimit(String client, String source) {
        return ContinuousPlanner.exceededLimit(cluster.state(), cluster.lookup().client(client), source);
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
