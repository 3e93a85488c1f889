package io.holdfast.node.plans;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;

/** Makes runs of a plan {@code shop} with three stages, which start at a cluster's time and take a minute. */
public final class TestRuns {
    /** The policy of {@link TestCluster}'s clients. */
    public static final UUID POLICY = new UUID(0x70, 1);

    private TestRuns() {}

    public static PlanRun of(TestCluster cluster, RunMode mode, PlanRun.State state, List<PlanRun.Task> tasks) {
        long start = cluster.now();
        var request = new PlanApi.PlanStart(
                Uuid7.of(start / 1000, 1, 1),
                "shop",
                mode == RunMode.TEST,
                mode == RunMode.MOVE ? "dr" : null,
                false,
                null,
                mode == RunMode.REWIND,
                false,
                null,
                false,
                false);
        cluster.pass(Duration.ofMinutes(1));
        return new PlanRun(
                request,
                "ada",
                "dr",
                cluster.state().epoch().toString(),
                state,
                Moment.of(start),
                state.hasEnded() ? Moment.of(cluster.now()) : null,
                Collections.nCopies(3, new PlanRun.Stage("step", null)),
                tasks,
                null,
                null);
    }
}
