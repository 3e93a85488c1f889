package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.GcRun;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GcCoordinatorTest {
    private static GcRun mark(Site site, long at, String outcome) {
        return new GcRun(
                new UUID(0, at),
                Endpoint.parse(TestCluster.STORAGE),
                site,
                GcRun.Work.MARK,
                TestCluster.FIRST,
                "l1",
                at,
                at + 1,
                outcome,
                List.of("a chunk is missing"),
                0,
                0);
    }

    @Test
    void aFailedMarkNeedsSomebodyUntilThatStoreIsMarked() {
        List<GcRun> runs = List.of(
                mark(Site.LOCAL, 3, "DONE"),
                mark(Site.LOCAL, 1, "FAILED"),
                mark(Site.DR, 2, "FAILED"),
                mark(Site.DR, 4, "WAITS"));
        assertThat(HealthChecks.evaluate(GcCoordinator.failures(runs, TestCluster.FIRST), 0))
                .singleElement()
                .satisfies(n -> assertThat(n.what()).contains("site dr", "a chunk is missing"));
    }
}
