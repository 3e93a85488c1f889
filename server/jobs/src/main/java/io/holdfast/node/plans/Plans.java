package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.StateResources;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreOptions;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Finds plans, and says how well they are prepared. Pure. */
public final class Plans {
    private Plans() {}

    /** A client of a step, with the sources that the step restores. */
    record Target(Client client, List<String> sources) {}

    /** Includes the plan {@code critical} if there are critical clients. */
    static List<PlanResource> all(StateQueries queries) {
        List<PlanResource> plans = new ArrayList<>(StateResources.all(queries.state(), Resource.Type.PLAN)
                .map(PlanResource::of)
                .toList());
        List<PlanStep.Member> critical = queries.clients().stream()
                .map(Client::view)
                .filter(client -> client.critical()
                        && !client.retired()
                        && !client.isDevice()
                        && !client.separateSources().isEmpty())
                .map(client -> new PlanStep.Member(client.name(), Optional.empty()))
                .toList();
        if (!critical.isEmpty() && plans.stream().noneMatch(plan -> plan.name().equals(PlanResource.CRITICAL))) {
            plans.add(new PlanResource(
                    PlanResource.CRITICAL,
                    List.of(PlanStep.of("critical clients", critical)),
                    false,
                    Optional.empty(),
                    true));
        }
        return plans;
    }

    /** @throws ApiException NOT_FOUND */
    public static PlanResource require(StateQueries queries, String name) {
        return all(queries).stream()
                .filter(plan -> plan.name().equals(name))
                .findFirst()
                .orElseThrow(() -> ApiException.notFound(
                        name.equals(PlanResource.CRITICAL)
                                ? "No client is critical"
                                : "There is no plan '" + name + "'",
                        "See the plans with: holdfast plan list"));
    }

    /** @throws ApiException if the step names what is not a source of its client */
    static List<Target> targets(StateQueries queries, PlanStep step) {
        Map<Client, List<String>> sources = new LinkedHashMap<>();
        for (PlanStep.Member member : step.members()) {
            Client client = queries.client(member.client());
            List<String> all = new ArrayList<>(SourceRestores.sourcesOf(queries, client));
            // A guest that a step names must not make the whole plan unusable by vanishing.
            FoundGuests.of(queries.state(), client)
                    .filter(_ -> member.source().isPresent())
                    .ifPresent(guests -> guests.names(GuestState.VANISHED, GuestState.ACKNOWLEDGED)
                            .forEach(name -> all.add(guests.sourceOf(name))));
            // A plan may leave out a source's parameters.
            List<String> named = all.stream()
                    .filter(source -> member.source()
                            .map(wanted -> source.equals(wanted)
                                    || (Source.isNamed(source) && source.startsWith(wanted + "?")))
                            .orElse(true))
                    .toList();
            if (named.isEmpty() || client.view().isDevice()) {
                throw ApiException.refused(
                        "Step '%s' names %s, which is not a source that a plan can restore"
                                .formatted(step.name(), member),
                        client.view().isDevice()
                                ? "For devices, see: holdfast group restore --help"
                                : all.isEmpty()
                                        ? "For a whole system, see: holdfast rescue --help"
                                        : "Name one of: " + String.join(", ", all));
            }
            sources.computeIfAbsent(client, _ -> new ArrayList<>()).addAll(named);
        }
        for (RestoreOptions options : step.options()) {
            if (sources.values().stream().flatMap(List::stream).noneMatch(options::isFor)) {
                throw ApiException.refused(
                        "Step '%s' has options for %s, which it does not restore"
                                .formatted(step.name(), options.source()),
                        "Correct the plan");
            }
        }
        return sources.entrySet().stream()
                .map(entry -> new Target(entry.getKey(), entry.getValue()))
                .toList();
    }

    /** Adds to the restore of a client's source what these plans say of it. */
    static RestoreSpec withOptions(List<PlanResource> plans, Client client, RestoreSpec plain) {
        RestoreSpec spec = plain;
        for (PlanStep step :
                plans.stream().flatMap(plan -> plan.steps().stream()).toList()) {
            for (RestoreOptions options : step.options()) {
                if (options.isFor(plain.target())
                        && step.members().stream()
                                .anyMatch(member -> member.client().equals(client.name()))) {
                    spec = options.addTo(spec);
                }
            }
        }
        return spec;
    }

    public static List<PlanApi.PlanReadiness> readiness(StateQueries queries, long nowMicros) {
        return all(queries).stream()
                .map(plan -> readiness(queries, plan, nowMicros))
                .toList();
    }

    private static PlanApi.PlanReadiness readiness(StateQueries queries, PlanResource plan, long nowMicros) {
        // The next run is the way home once the stand-ins are in service, and otherwise a recovery.
        boolean isAway = plan.clients().stream()
                .map(queries::client)
                .anyMatch(client -> SourceRestores.sourcesOf(queries, client).stream()
                        .anyMatch(new WarmCopies(queries, client, nowMicros)::isInService));
        var preflight = new Preflight(
                queries,
                plan,
                isAway ? RunMode.MOVE : RunMode.RECOVER,
                isAway ? Site.LOCAL : Site.DR,
                false,
                nowMicros);
        List<Preflight.Finding> findings = preflight.findings();
        List<String> problems = new ArrayList<>(
                findings.stream().map(Preflight.Finding::toString).toList());
        if (isAway && findings.stream().noneMatch(Preflight.Finding::blocks)) {
            refusalOfWayHome(queries, plan, nowMicros).ifPresent(problems::add);
        }
        problems.addAll(lastFindings(queries, plan));
        Optional<PlanRun> test = RunStore.tests(queries.state(), plan.name())
                .filter(run -> run.state().hasEnded())
                .findFirst();
        return new PlanApi.PlanReadiness(
                plan.name(),
                plan.steps().stream().map(PlanStep::name).toList(),
                plan.clients().stream().map(name -> queries.client(name).id()).toList(),
                problems.stream().distinct().toList(),
                test.map(PlanRun::id).orElse(null),
                test.map(PlanRun::state).orElse(null),
                test.map(PlanRun::ended).orElse(null));
    }

    /** What only the planned tasks show, such as a late backup that they would pass over. */
    private static Optional<String> refusalOfWayHome(StateQueries queries, PlanResource plan, long nowMicros) {
        var request = new PlanApi.PlanStart(
                new UUID(0, 0), plan.name(), false, Site.LOCAL.word(), true, null, false, false, null, false, false);
        try {
            LateBackupGuard.check(
                    queries.state(), RunPlanner.plan(queries, request, "", Moment.of(nowMicros)), _ -> false);
            return Optional.empty();
        } catch (ApiException e) {
            return Optional.of(e.getMessage() + ". " + e.next());
        }
    }

    /** What the machines have said: the failures of the newest test, dry run or run. */
    private static List<String> lastFindings(StateQueries queries, PlanResource plan) {
        return RunStore.all(queries.state()).stream()
                .map(RunStore.Stored::run)
                .filter(run -> run.request().plan().equals(plan.name())
                        && run.state() != PlanRun.State.RUNNING
                        && run.state() != PlanRun.State.CANCELLED)
                .limit(1)
                .flatMap(run -> run.tasks().stream()
                        .filter(task -> task.state() == PlanRun.TaskState.FAILED
                                || (task.kind() == PlanRun.Kind.ISOLATE
                                        && task.state() == PlanRun.TaskState.SKIPPED
                                        && run.state() != PlanRun.State.FAILED))
                        .map(task -> "In the last %s, %s: %s"
                                .formatted(
                                        run.noun(),
                                        task.title(),
                                        task.progress().message())))
                .toList();
    }
}
