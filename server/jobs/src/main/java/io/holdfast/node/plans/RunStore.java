package io.holdfast.node.plans;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.google.common.collect.Iterables;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The runs and their screens as resources of the cluster state. Pure. */
public final class RunStore {
    /** For each plan, and for runs, dry runs and tests separately. */
    private static final int MAX_ENDED_RUNS = 3;

    private static final String RUN_KEY = "run";
    private static final String PNG_KEY = "png";
    private static final DerivedValueCache.Key<List<Stored>> CACHE_KEY = new DerivedValueCache.Key<>();

    private RunStore() {}

    /** @param version of its resource */
    public record Stored(PlanRun run, long version) {
        /** Returns the command that replaces it, which is refused if it has changed. */
        public StateCommand update(PlanRun next) {
            return new StateCommand.PutResource(
                    StateResources.plain(
                            next.id(),
                            next.id().toString(),
                            Resource.Type.PLAN_RUN,
                            Map.of(keyOf(next), ApiJson.print(next))),
                    version);
        }
    }

    /** A recovery must work during an upgrade too, so it keeps the field that every node reads where it can. */
    private static String keyOf(PlanRun run) {
        return run.tasks().stream().anyMatch(task -> task.kind().isPreflight() || task.kind() == PlanRun.Kind.PREPARE)
                ? MixedVersionGuard.CHECKED_RUN_KEY
                : RUN_KEY;
    }

    /** Newest first. */
    public static List<Stored> all(ClusterState state) {
        var resources = state.resources(Resource.Type.PLAN_RUN);
        return resources
                .derived()
                .get(
                        CACHE_KEY,
                        () -> resources.stream()
                                .filter(stored -> !stored.resource().info().containsKey(PNG_KEY))
                                .map(RunStore::parse)
                                .sorted(Comparator.comparingLong(
                                        stored -> -stored.run().started().micros()))
                                .toList());
    }

    private static Stored parse(VersionedResource stored) {
        try {
            return new Stored(
                    ApiJson.read(
                            Iterables.getOnlyElement(stored.resource().info().values()),
                            new TypeReference<PlanRun>() {}),
                    stored.version());
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("Run " + stored.resource().id() + " cannot be read", e);
        }
    }

    public static Optional<Stored> find(ClusterState state, UUID id) {
        return all(state).stream()
                .filter(stored -> stored.run().id().equals(id))
                .findFirst();
    }

    /** @throws ApiException NOT_FOUND */
    public static Stored require(ClusterState state, UUID id) {
        return find(state, id)
                .orElseThrow(
                        () -> ApiException.notFound("There is no run " + id + " of a plan", "See: holdfast plan runs"));
    }

    /** The tests of a plan, newest first, without cancelled ones. */
    static Stream<PlanRun> tests(ClusterState state, String plan) {
        return all(state).stream()
                .map(Stored::run)
                .filter(run -> run.mode() == RunMode.TEST
                        && run.request().plan().equals(plan)
                        && run.state() != PlanRun.State.CANCELLED);
    }

    static Set<UUID> clientsInOpenRuns(ClusterState state, Predicate<PlanRun> filter) {
        return all(state).stream()
                .map(Stored::run)
                .filter(run -> filter.test(run) && !run.state().hasEnded())
                .flatMap(run -> run.clients().stream())
                .collect(Collectors.toSet());
    }

    /** Whether a run is at work on a client's machines. */
    public static boolean isChanging(ClusterState state, UUID client) {
        return all(state).stream()
                .map(Stored::run)
                .anyMatch(run -> run.state() == PlanRun.State.RUNNING
                        && run.changesClients()
                        && run.clients().contains(client));
    }

    /** Whether a run has shut down or restores a server on a machine, and has yet to start it. */
    public static boolean keepsDown(ClusterState state, UUID client, Site machine, String server) {
        return all(state).stream()
                .map(Stored::run)
                .filter(run -> run.state() == PlanRun.State.RUNNING && run.changesClients())
                .anyMatch(run -> RunRules.keepsDown(run, client, machine, server));
    }

    static StateCommand putScreen(PlanRun run, int task, byte[] png) {
        String name = run.id() + "/" + task;
        return new StateCommand.PutResource(
                StateResources.plain(
                        StateQueries.idOf(name),
                        name,
                        Resource.Type.PLAN_RUN,
                        Map.of(PNG_KEY, Base64.getEncoder().encodeToString(png))),
                StateCommand.ANY_VERSION);
    }

    public static List<PlanApi.GuestScreen> screens(ClusterState state, PlanRun run) {
        List<PlanApi.GuestScreen> screens = new ArrayList<>();
        for (int i = 0; i < run.tasks().size(); i++) {
            PlanRun.Task task = run.tasks().get(i);
            state.resource(Resource.Type.PLAN_RUN, run.id() + "/" + i)
                    .map(stored -> stored.resource().info().get(PNG_KEY))
                    .ifPresent(png -> screens.add(new PlanApi.GuestScreen(task.clientName(), task.subject(), png)));
        }
        return screens;
    }

    /**
     * Returns the commands that delete the oldest ended runs, each after its screens.
     *
     * @param mayGo whether the history has what it keeps of a run
     */
    public static List<StateCommand> prune(ClusterState state, Predicate<PlanRun> mayGo) {
        return all(state).stream()
                .map(Stored::run)
                .filter(run -> run.state().hasEnded())
                .collect(Collectors.groupingBy(run -> List.of(run.request().plan(), run.noun())))
                .values()
                .stream()
                .flatMap(alike -> alike.stream().skip(MAX_ENDED_RUNS))
                .filter(mayGo)
                .flatMap(run -> state.resources(Resource.Type.PLAN_RUN).stream()
                        .map(VersionedResource::resource)
                        .filter(resource -> resource.name().startsWith(run.id().toString()))
                        .sorted(Comparator.comparing(Resource::name).reversed()))
                .<StateCommand>map(resource -> new StateCommand.DeleteResource(resource.id(), StateCommand.ANY_VERSION))
                .toList();
    }
}
