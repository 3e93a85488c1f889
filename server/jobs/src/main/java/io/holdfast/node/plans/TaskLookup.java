package io.holdfast.node.plans;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** What a task must know beyond the cluster state: its client's backups, and whether the client's other machine runs. */
record TaskLookup(PlanContext context, PlanRun run, Task task) {
    /** A lost site may drop packets, and each step then waits this long. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private Site machine() {
        return Site.ofWord(task.machine());
    }

    /** Whether the task's machine is not the one that the client's name refers to now. */
    boolean isOtherMachine(Client client) {
        Site active = context.stateStore().queries().activeSite();
        return machine() != MachinesInService.addressedMachine(client.view(), active);
    }

    /** Whether the machine that the task would replace is in service for its source, and answers. */
    boolean replacesLiveMachine(Client client) {
        StateQueries queries = context.stateStore().queries();
        Site replaced = machine().peer();
        if (client.view().drAddress().isEmpty()
                || !RunPlanner.isInService(queries.state(), client, task.subject(), replaced)) {
            return false;
        }
        try {
            var _ =
                    context.rpcClients()
                            .agent(
                                    queries.resolvingAt(replaced).agentOf(client),
                                    client.id(),
                                    PROBE_TIMEOUT)
                            .describe(
                                    DescribeRequest.newBuilder()
                                            .setContext(context.rpcClients().context())
                                            .build());
            return true;
        } catch (StatusRuntimeException e) {
            return false;
        }
    }

    List<CatalogRecord> backups(Client client) {
        StateQueries queries = context.stateStore().queries();
        return new MergedCatalogReader(context.rpcClients(), queries, queries.activeSite())
                .history(client.id())
                .map(CatalogRow::record)
                .toList();
    }

    /** The passive site's machine reads from that site's store, which is sure to have only protected backups. */
    Optional<RecoveryPoint> choose(Client client) {
        ClusterState state = context.stateStore().state();
        boolean needsProtected = isOtherMachine(client);
        Set<UUID> unprotected =
                state.jobsOf(client.id()).stream()
                        .filter(job -> needsProtected && job.isUnprotectedPiece())
                        .map(job -> job.row().orElseThrow().piece())
                        .collect(Collectors.toSet());
        BackupQuery query = BackupQuery.at(context.nowMicros());
        return RecoveryPoint.choose(
                state,
                backups(client).stream().filter(row -> !unprotected.contains(row.piece())).toList(),
                task.subject(),
                run.request().lastClean() || run.request().test() || task.kind() == Kind.WARM
                        ? query.clean()
                        : query,
                Optional.ofNullable(run.request().atMicros())
                        .map(micros ->
                                Instant.ofEpochSecond(
                                        micros / 1_000_000, micros % 1_000_000 * 1000)));
    }

    /** @throws ApiException NOT_FOUND */
    RecoveryPoint require(Client client) {
        return choose(client)
                .orElseThrow(() ->
                        ApiException.notFound(
                                "There is no suitable backup of %s:%s"
                                        .formatted(client.name(), task.subject()),
                                "See: holdfast backups --client " + client.name()));
    }
}
