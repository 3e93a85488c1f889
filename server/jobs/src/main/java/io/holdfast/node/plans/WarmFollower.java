package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the jobs that update warm stand-ins, while local is active. Thread-safe. */
public final class WarmFollower {
    /** Leaves most of a storage's restore slots to the restores that people wait for. */
    private static final int MAX_OPEN_UPDATES = 4;

    private static final Logger LOG = LoggerFactory.getLogger(WarmFollower.class);

    private final PlanContext context;

    public WarmFollower(PlanContext context) {
        this.context = context;
    }

    /** Opens the updates that are due: one for each client, those of critical clients first. */
    public synchronized void runOnce() {
        StateQueries queries = context.stateStore().queries();
        ClusterState state = queries.state();
        long free = MAX_OPEN_UPDATES
                - state.openJobs().stream()
                        .filter(job -> job.level().equals(Flag.WARM.word()))
                        .count();
        if (free <= 0
                || queries.activeSite() != Site.LOCAL
                || state.pendingSwitchover().isPresent()) {
            return;
        }
        List<WarmCopies> all = WarmCopies.all(queries, context.nowMicros(), context.replicatedCheckpoint())
                // Continuous sources are due again and again, so those that have waited longest come first.
                .sorted(Comparator.comparing(
                                (WarmCopies copies) -> !copies.client().view().critical())
                        .thenComparingLong(WarmCopies::lastUpdateMicros))
                .toList();
        Set<UUID> busy = all.isEmpty()
                ? Set.of()
                : RunStore.clientsInOpenRuns(state, run -> !run.request().dryRun());
        for (WarmCopies copies : all) {
            if (free == 0 || busy.contains(copies.client().id()) || copies.isUpdating()) {
                continue;
            }
            Optional<RecoveryPoint> due = copies.sources().stream()
                    .flatMap(source -> copies.due(source).stream())
                    .min(Comparator.comparingLong(point -> copies.lastUpdateMicros(point.source())));
            try {
                if (due.isPresent()) {
                    var _ = open(
                            queries,
                            copies.client(),
                            due.get(),
                            copies.awaitsHandBack(due.get().source())
                                    ? SourceRestores.Purpose.WARM_OVERWRITE
                                    : SourceRestores.Purpose.WARM,
                            false);
                    free--;
                }
            } catch (ApiException e) {
                LOG.debug(
                        "The stand-in of {} is updated later: {}",
                        copies.client().name(),
                        e.getMessage());
            }
        }
    }

    /** Updates all copies of a client now, and returns the jobs. */
    public synchronized List<UUID> update(PlanApi.WarmRequest request) {
        StateQueries queries = context.stateStore().queries();
        Client client = queries.client(request.client());
        WarmCopies copies = new WarmCopies(queries, client, context.nowMicros(), context.replicatedCheckpoint());
        if (!client.view().warm()) {
            throw ApiException.refused(
                    "Client " + client.name() + " has no warm stand-in",
                    "Turn it on: holdfast client set " + client.name() + " --warm");
        }
        if (queries.activeSite() != Site.LOCAL
                || copies.sources().stream().anyMatch(copies::isInService)
                || RunStore.clientsInOpenRuns(queries.state(), PlanRun::changesClients)
                        .contains(client.id())) {
            throw ApiException.refused(
                    "The stand-in of "
                            + client.name()
                            + " is in service, or may be about to be; it was not overwritten",
                    "Bring the client home first: holdfast plan run --help");
        }
        if (!request.dryRun()) {
            PlanRunner.cancelTests(context, client.id());
        }
        List<RecoveryPoint> points = copies.sources().stream()
                .flatMap(source -> copies.wanted(source).stream())
                .toList();
        List<String> lacking = new ArrayList<>(copies.sources());
        points.forEach(point -> lacking.remove(point.source()));
        if (points.isEmpty() || !lacking.isEmpty()) {
            throw ApiException.refused(
                    "Client %s has no clean, protected backup%s that a stand-in can follow; nothing was updated"
                            .formatted(client.name(), lacking.isEmpty() ? "" : " of " + String.join(", ", lacking)),
                    "See: holdfast backups --client " + client.name());
        }
        SourceRestores.Purpose purpose = request.dryRun()
                ? SourceRestores.Purpose.PREVIEW
                : request.overwrite() ? SourceRestores.Purpose.WARM_OVERWRITE : SourceRestores.Purpose.WARM;
        return points.stream()
                .map(point -> open(queries, client, point, purpose, request.noUndo()))
                .toList();
    }

    private UUID open(
            StateQueries queries, Client client, RecoveryPoint point, SourceRestores.Purpose purpose, boolean noUndo) {
        UUID id = context.newId();
        RestoreSpec spec = SourceRestores.trusted(
                        Plans.withOptions(Plans.all(queries), client, SourceRestores.spec(point.source(), purpose)))
                .with(RestoreSpec.Flag.NO_UNDO, noUndo);
        context.open(SourceRestores.open(queries, client, Site.DR, point, spec, id, List.of()));
        context.jobRunner().failFast(id); // stand-ins that are off must not hold the few slots
        return id;
    }
}
