package io.holdfast.node.service.backups;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.plans.PlanContext;
import io.holdfast.node.plans.PlanRunner;
import io.holdfast.node.plans.Plans;
import io.holdfast.node.plans.RunRules;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.plans.WarmFollower;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/** Starts, lists and controls the runs of recovery plans. The leader's {@link PlanRunner} carries them out. Thread-safe. */
public record PlanService(Supplier<StateQueries> queries, PlanContext context, WarmFollower follower)
        implements PlanApi {
    /** A write is refused when the runner has saved the run at the same moment. */
    private static final int MAX_ATTEMPTS = 5;

    /** A returned site's WAL is listed seconds after it has caught up, which is just when a move home is started. */
    private static final Duration MOVE_PATIENCE = Duration.ofSeconds(15);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    @Override
    public PlanRun startPlan(PlanStart request) {
        if (request.id().version() != 7) {
            throw ApiException.usage("Not a UUID of version 7: " + request.id(), "Make one of version 7");
        }
        Stopwatch waited = Stopwatch.createStarted();
        while (true) {
            try {
                return PlanRunner.start(context, request, caller());
            } catch (ApiException e) {
                if (request.to() == null
                        || e.kind() != ApiException.Kind.UNAVAILABLE
                        || waited.elapsed().compareTo(MOVE_PATIENCE) > 0) {
                    throw e;
                }
                Uninterruptibles.sleepUninterruptibly(RETRY_DELAY);
            }
        }
    }

    private static String caller() {
        return Caller.current().orElseThrow().id();
    }

    @Override
    public List<PlanRun> planRuns() {
        return RunStore.all(queries.get().state()).stream()
                .map(RunStore.Stored::run)
                .toList();
    }

    @Override
    public PlanRun planRun(UUID id) {
        return RunStore.require(queries.get().state(), id).run();
    }

    @Override
    public PlanRun controlPlan(PlanControl request) {
        for (int attempt = 1; ; attempt++) {
            RunStore.Stored stored = RunStore.require(queries.get().state(), request.run());
            PlanRun next = RunRules.control(
                    stored.run(),
                    request.action(),
                    caller(),
                    Moment.at(context.clock().instant()));
            try {
                context.stateStore().submit(stored.update(next));
                return next;
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.REFUSED || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    @Override
    public List<GuestScreen> planScreens(UUID id) {
        return RunStore.screens(queries.get().state(), planRun(id));
    }

    @Override
    public List<PlanReadiness> plans() {
        return Plans.readiness(queries.get(), Micros.now(context.clock()));
    }

    @Override
    public WarmJobs warm(WarmRequest request) {
        return new WarmJobs(follower.update(request));
    }
}
