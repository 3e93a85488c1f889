package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanPlace;
import io.holdfast.node.api.PlanPlace.Place;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Site;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds out at which site each plan runs. Pure. */
public final class PlanPlaces {
    private PlanPlaces() {}

    /** By name, but {@code critical} last: it has no hooks, so the plans that share its clients should run first. */
    public static List<PlanPlace> of(StateQueries queries) {
        return Plans.all(queries).stream()
                .sorted(Comparator.comparing((PlanResource plan) -> plan.name().equals(PlanResource.CRITICAL))
                        .thenComparing(PlanResource::name))
                .flatMap(plan -> of(queries, plan).stream())
                .toList();
    }

    /** Empty for a plan that cannot leave local, since none of its clients has a stand-in. */
    private static Optional<PlanPlace> of(StateQueries queries, PlanResource plan) {
        if (plan.clients().stream()
                .allMatch(name -> queries.client(name).view().drAddress().isEmpty())) {
            return Optional.empty();
        }
        List<Boolean> isAtDr = plan.steps().stream()
                .flatMap(step -> sourcesAtDr(queries, step))
                .toList();
        List<PlanRun> runs = RunStore.all(queries.state()).stream()
                .map(RunStore.Stored::run)
                .filter(run -> run.changesClients() && run.request().plan().equals(plan.name()))
                .toList();
        // Where there is nothing to start, another plan or a restore may have done the work.
        boolean startsAnything = isAtDr.isEmpty()
                || plan.steps().stream().anyMatch(step -> step.start().isPresent());
        boolean wasStartedAtDr = runs.stream()
                .filter(run ->
                        run.state() == PlanRun.State.COMPLETE || run.state() == PlanRun.State.COMPLETE_WITH_WARNINGS)
                .limit(1)
                .anyMatch(run -> run.site().equals(Site.DR.word()));
        Place place = !isAtDr.contains(false) && (wasStartedAtDr || !startsAnything)
                ? Place.DR
                : !isAtDr.contains(true) && !(wasStartedAtDr && startsAnything) ? Place.LOCAL : Place.BETWEEN;
        Optional<PlanRun> last = runs.stream().findFirst();
        return Optional.of(new PlanPlace(
                plan.name(),
                List.copyOf(plan.clients()),
                place,
                last.map(PlanRun::id).orElse(null),
                last.map(PlanRun::state).orElse(null)));
    }

    /** For each source that a run takes to the other site, whether its stand-in is in service. */
    private static Stream<Boolean> sourcesAtDr(StateQueries queries, PlanStep step) {
        try {
            return Plans.targets(queries, step).stream()
                    .filter(target -> target.client().view().drAddress().isPresent())
                    .flatMap(target -> {
                        MachinesInService machines = MachinesInService.of(
                                queries.state(), target.client().id());
                        return target.sources().stream()
                                .filter(source -> !MachineFiles.areIn(source) && !machines.isReplicated(source))
                                .map(source -> machines.machineAt(source, Long.MAX_VALUE) == Site.DR);
                    });
        } catch (ApiException e) {
            return Stream.empty(); // its run will name what is wrong with the step
        }
    }
}
