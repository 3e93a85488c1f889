package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TestScheduleTest {
    private static final Duration MARGIN = Duration.ofSeconds(5);

    private TestCluster cluster = TestCluster.create();
    private final TestSchedule schedule = new TestSchedule();
    private Duration uptime = Duration.ZERO;

    private void writePlan(String step, boolean autoTest) {
        List<PlanStep> steps = List.of(PlanStep.of(step, List.of(PlanStep.Member.parse("crit"))));
        cluster.put(new PlanResource("shop", steps, false, Optional.empty(), autoTest).toResource(new UUID(9, 9)));
        assertThat(dueAfter(Duration.ZERO)).isEmpty();
    }

    private List<String> dueAfter(Duration time) {
        uptime = uptime.plus(time);
        cluster.pass(time);
        return schedule.takeDue(cluster.lookup(), Moment.of(cluster.now()).toInstant(), uptime);
    }

    private void test(PlanRun.State end) {
        Moment now = Moment.of(cluster.now());
        var request = new PlanApi.PlanStart(
                new UUID(7, cluster.now()), "shop", true, null, false, null, false, false, null, false, false);
        PlanRun run = RunPlanner.plan(cluster.lookup(), request, "ada", now);
        cluster.apply(new RunStore.Stored(run, StateCommand.ANY_VERSION).update(run.with(end, now, run.tasks())));
    }

    private void assertDueAfter(Duration time, String plan) {
        assertThat(dueAfter(time.minus(MARGIN))).isEmpty();
        assertThat(dueAfter(MARGIN)).containsExactly(plan);
        assertThat(dueAfter(Duration.ZERO)).as("once").isEmpty();
    }

    @Test
    void aPlanIsTestedWhenNewWeeklyAndAfterEachChange() {
        writePlan("web", true);
        assertDueAfter(TestSchedule.SETTLE_TIME, "shop");
        test(PlanRun.State.COMPLETE);
        assertDueAfter(TestSchedule.PERIOD, "shop");
        test(PlanRun.State.FAILED);
        assertDueAfter(TestSchedule.PERIOD_AFTER_FAILURE, "shop");
        test(PlanRun.State.COMPLETE);

        writePlan("www", true);
        assertDueAfter(TestSchedule.SETTLE_TIME, "shop");
        test(PlanRun.State.CANCELLED);
        assertDueAfter(TestSchedule.SETTLE_TIME, "shop");
    }

    @Test
    void aTestByHandCounts() {
        writePlan("web", true);
        test(PlanRun.State.COMPLETE);
        assertDueAfter(TestSchedule.PERIOD, "shop");
    }

    @Test
    void criticalClientsAreTestedWithoutAWrittenPlan() {
        assertThat(dueAfter(Duration.ZERO)).isEmpty();
        assertDueAfter(TestSchedule.SETTLE_TIME_OF_CRITICAL, PlanResource.CRITICAL);
    }

    @Test
    void nothingIsTestedUnwantedOrAtDr() {
        writePlan("web", false);
        assertThat(dueAfter(TestSchedule.PERIOD)).isEmpty();

        writePlan("www", true);
        cluster = cluster.failover(new Epoch(2, Site.DR));
        assertThat(dueAfter(TestSchedule.PERIOD)).isEmpty();
    }
}
