package io.holdfast.node.plans;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateResources;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PlanPlacesTest {
    private final TestCluster cluster = TestCluster.create();

    private List<String> places() {
        return PlanPlaces.of(cluster.lookup()).stream()
                .map(plan -> plan.plan() + " " + plan.place())
                .toList();
    }

    private void putIntoService(Site machine) {
        cluster.apply(MachinesInService.of(cluster.state(), CRIT)
                .withMachineInService(List.of("/data"), machine, cluster.now(), _ -> 0)
                .toCommand());
    }

    private void run(PlanRun.State end) {
        PlanRun run = TestRuns.of(cluster, RunMode.RECOVER, end, List.of());
        cluster.apply(new RunStore.Stored(run, StateCommand.ANY_VERSION).update(run));
    }

    @Test
    void aPlanWithHooksIsAtASiteOnlyOnceItHasRunThere() {
        String step = "{\"name\": \"web\", \"restore\": [\"crit\"], \"start\": \"app\"}";
        cluster.put(
                StateResources.plain(new UUID(9, 9), "shop", Resource.Type.PLAN, Map.of(PlanResource.STEPS_KEY, step)));
        assertThat(places()).containsExactly("shop LOCAL", "critical LOCAL");

        putIntoService(Site.DR);
        run(PlanRun.State.CANCELLED);
        assertThat(places()).containsExactly("shop BETWEEN", "critical DR");

        run(PlanRun.State.COMPLETE);
        assertThat(places()).containsExactly("shop DR", "critical DR");

        putIntoService(Site.LOCAL);
        assertThat(places()).containsExactly("shop BETWEEN", "critical LOCAL");
    }
}
