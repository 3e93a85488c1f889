package io.holdfast.node.health;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.plans.WarmCopies;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The {@link HealthChecks} for warm stand-ins and recovery plans. Pure. */
public final class PlanHealthChecks {
    private PlanHealthChecks() {}

    public static Stream<Fact> facts(StateQueries queries, long nowMicros) {
        List<Fact> facts = new ArrayList<>();
        WarmCopies.views(queries, nowMicros).forEach(copy -> factOf(copy).ifPresent(facts::add));
        Set<String> tested = new HashSet<>();
        Set<String> ran = new HashSet<>();
        for (RunStore.Stored stored : RunStore.all(queries.state())) {
            PlanRun run = stored.run();
            String plan = run.request().plan();
            if (run.state() == PlanRun.State.STOPPED) {
                facts.add(Fact.stated(
                        "plan-stopped",
                        "plan " + plan,
                        "The run of plan %s has stopped. %s".formatted(plan, firstFailure(run.tasks())),
                        "holdfast plan runs " + run.id()));
            } else if (run.changesClients()) {
                if (ran.add(plan) && !run.failedRestarts().isEmpty()) {
                    facts.add(Fact.stated(
                            "plan-stopped",
                            "plan " + plan,
                            "The move of plan %s has failed, and has not started its old machines again. %s"
                                    .formatted(plan, firstFailure(run.failedRestarts())),
                            "holdfast plan run " + plan));
                }
            } else if (run.mode() == RunMode.TEST
                    && run.state().hasEnded()
                    && run.state() != PlanRun.State.CANCELLED
                    && tested.add(plan)
                    && (plan.equals(PlanResource.CRITICAL)
                            || queries.state()
                                    .resource(Resource.Type.PLAN, plan)
                                    .isPresent())) {
                testFact(run).ifPresent(facts::add);
            }
        }
        return facts.stream();
    }

    private static Optional<Fact> factOf(WarmCopyView copy) {
        boolean isStopped = copy.state() == WarmCopyView.State.STOPPED;
        if (!isStopped && copy.state() != WarmCopyView.State.FAILED) {
            return Optional.empty();
        }
        return Optional.of(Fact.stated(
                "warm-stopped",
                "client " + copy.clientName(),
                "The stand-in of client %s does not follow the backups of %s: %s"
                        .formatted(copy.clientName(), copy.source(), copy.message()),
                isStopped
                        ? "holdfast client warm " + copy.clientName() + " --overwrite --dry-run"
                        : "holdfast jobs " + copy.job()));
    }

    private static Optional<Fact> testFact(PlanRun test) {
        String plan = test.request().plan();
        if (test.state() == PlanRun.State.FAILED) {
            return Optional.of(failedTest(
                    test, "The last test of plan %s has failed. %s".formatted(plan, firstFailure(test.tasks()))));
        }
        Optional<Fact> untested = test.tasksOf(PlanRun.Kind.ISOLATE).stream()
                .filter(task -> task.state() == PlanRun.TaskState.SKIPPED)
                .map(task -> failedTest(
                        test,
                        "The last test of plan %s has not started its applications. Client %s: %s"
                                .formatted(
                                        plan, task.clientName(), task.progress().message())))
                .findFirst();
        return untested.or(() -> IntStream.range(0, test.stages().size())
                .filter(test::missesRto)
                .mapToObj(stage -> failedTest(
                        test,
                        "In the last test of plan %s, step '%s' has missed its RTO"
                                .formatted(plan, test.stages().get(stage).name())))
                .findFirst());
    }

    private static String firstFailure(List<PlanRun.Task> tasks) {
        return tasks.stream()
                .filter(task -> task.state() == PlanRun.TaskState.FAILED)
                .map(task -> "Failed: " + task.title() + ": " + task.progress().message())
                .findFirst()
                .orElse("");
    }

    private static Fact failedTest(PlanRun run, String message) {
        return Fact.stated("plan-test", "plan " + run.request().plan(), message, "holdfast plan runs " + run.id());
    }
}
