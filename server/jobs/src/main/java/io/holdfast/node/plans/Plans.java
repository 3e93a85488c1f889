package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.StateResources;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
                    Optional.empty()));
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
        return sources.entrySet().stream()
                .map(entry -> new Target(entry.getKey(), entry.getValue()))
                .toList();
    }

    public static List<PlanApi.PlanReadiness> readiness(StateQueries queries, long nowMicros) {
        return all(queries).stream()
                .map(plan -> readiness(queries, plan, nowMicros))
                .toList();
    }

    private static PlanApi.PlanReadiness readiness(StateQueries queries, PlanResource plan, long nowMicros) {
        List<String> problems = new ArrayList<>();
        for (PlanStep step : plan.steps()) {
            try {
                targets(queries, step).forEach(target -> problems.addAll(problems(queries, plan, target, nowMicros)));
            } catch (ApiException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
        }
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

    private static List<String> problems(StateQueries queries, PlanResource plan, Target target, long nowMicros) {
        Client client = target.client();
        if (client.view().drAddress().isEmpty()) {
            return List.of(client.name() + " has no stand-in");
        }
        WarmCopies copies = new WarmCopies(queries, client, nowMicros);
        List<String> problems = new ArrayList<>();
        if (!SourceRestores.isClean(queries.state(), client)) {
            problems.add(
                    "The newest backup of %s is suspect or bad, so a run needs --last-clean".formatted(client.name()));
        }
        for (String source : target.sources()) {
            String name = client.name() + ":" + source;
            if (copies.isInService(source)) {
                continue;
            }
            if (MachineFiles.areIn(source)
                    && !MachinesInService.of(queries.state(), client.id()).isReplicated(source)) {
                problems.add(
                        name
                                + " is not restored onto its stand-in, which keeps its own accounts, keys, disks and addresses");
            }
            if (!plan.trusted() && SourceRestores.isTestable(source)) {
                problems.add(name + " is loaded on its stand-in only if the plan or the run is trusted");
            }
            if (!copies.sources().contains(source)) {
                continue;
            }
            WarmCopyView view = copies.view(source);
            if (!client.view().warm()) {
                problems.add(client.name() + " is not warm, so a run must restore all of its data");
            } else if (view.holds() == null && view.state() != WarmCopyView.State.UPDATING) {
                problems.add(name + ": " + view.summary());
            }
        }
        return List.copyOf(problems);
    }
}
