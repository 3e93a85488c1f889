package io.holdfast.node.plans;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Decides when plans are tested by themselves. Each leadership has one. Not thread-safe. */
final class TestSchedule {
    static final Duration PERIOD = Duration.ofDays(7);

    /** So that an alert ends soon after its cause. */
    static final Duration PERIOD_AFTER_FAILURE = Duration.ofDays(1);

    /** Leaves time for the next edit, and for the hooks and backups that a new plan needs. */
    static final Duration SETTLE_TIME = Duration.ofMinutes(5);

    /** The plan {@code critical} changes with each new client, which has no backup yet. */
    static final Duration SETTLE_TIME_OF_CRITICAL = Duration.ofHours(1);

    private final Map<String, Sighting> sightings = new HashMap<>();

    /** Since when a plan has been ready for a test in its present form, and has had none by this schedule. */
    private record Sighting(String definition, Instant time, Duration uptime, boolean isTried) {}

    /**
     * Returns the plans to test now, and counts them as tried.
     *
     * @param uptime of a clock that never jumps
     */
    List<String> takeDue(StateQueries queries, Instant now, Duration uptime) {
        List<PlanResource> plans = Plans.all(queries);
        List<PlanResource> ready = plans.stream()
                .filter(plan -> queries.activeSite() == Site.LOCAL && isWanted(queries, plan, plans))
                .toList();
        sightings.keySet().retainAll(ready.stream().map(PlanResource::name).toList());
        return ready.stream()
                .filter(plan -> takeIfDue(queries, plan, now, uptime))
                .map(PlanResource::name)
                .toList();
    }

    private boolean takeIfDue(StateQueries queries, PlanResource plan, Instant now, Duration uptime) {
        String definition = plan.definition();
        Sighting seen = sightings.merge(
                plan.name(),
                new Sighting(definition, now, uptime, false),
                (old, next) -> old.definition().equals(definition) ? old : next);
        Optional<PlanRun> last = RunStore.tests(queries.state(), plan.name()).findFirst();
        if (last.filter(test -> !test.state().hasEnded()).isPresent()) {
            return false;
        }
        Optional<ScheduleResource> schedule = plan.testSchedule()
                .flatMap(name -> queries.state().resource(Resource.Type.SCHEDULE, name))
                .map(found -> ScheduleResource.of(found.resource()));
        // A test that was missed while no node led is made up for.
        Instant since = last.map(test -> test.started().toInstant())
                .filter(time -> !seen.isTried() || time.isAfter(seen.time()))
                .orElse(seen.time());
        Duration settleTime = isWritten(queries, plan) ? SETTLE_TIME : SETTLE_TIME_OF_CRITICAL;
        boolean isDue = schedule.filter(own -> !own.cron()
                                .next(since.atZone(own.zone()))
                                .toInstant()
                                .isAfter(now))
                        .isPresent()
                || (plan.autoTest()
                        && uptime.minus(seen.uptime()).compareTo(settleTime) >= 0
                        && last.map(test -> isOutdated(test, definition, schedule.isEmpty(), now))
                                .orElse(true));
        if (isDue) {
            sightings.put(plan.name(), new Sighting(definition, now, uptime, true));
        }
        return isDue;
    }

    private static boolean isOutdated(PlanRun test, String definition, boolean ages, Instant now) {
        Duration period = test.state() == PlanRun.State.FAILED ? PERIOD_AFTER_FAILURE : PERIOD;
        return !definition.equals(test.definition())
                || (ages && !test.started().toInstant().plus(period).isAfter(now));
    }

    private static boolean isWritten(StateQueries queries, PlanResource plan) {
        return queries.state().resource(Resource.Type.PLAN, plan.name()).isPresent();
    }

    /** The plan {@code critical} needs no test where nobody would run it: without stand-ins, or if written plans have its clients. */
    private static boolean isWanted(StateQueries queries, PlanResource plan, List<PlanResource> plans) {
        if (isWritten(queries, plan)) {
            return true;
        }
        Set<String> covered = plans.stream()
                .filter(other -> isWritten(queries, other))
                .flatMap(other -> other.clients().stream())
                .collect(Collectors.toSet());
        return plan.clients().stream()
                .anyMatch(client -> !covered.contains(client)
                        && queries.client(client).view().drAddress().isPresent());
    }
}
