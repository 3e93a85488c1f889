package io.holdfast.node.plans;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.PendingWal;
import io.holdfast.node.api.RestorePointApi.Refusal;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.api.resolve.RestorePointResolver;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** What a task must know beyond the cluster state: its client's backups, and whether the client's other machine runs. */
record TaskLookup(PlanContext context, PlanRun run, Task task) {
    /** For each of two probes. A lost site may drop packets, and each step then waits for both. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

    /** Less than a command waits for the start of a run. */
    static final Duration MAX_WAIT_FOR_WAL = Duration.ofSeconds(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private Site machine() {
        return Site.ofWord(task.machine());
    }

    /** Whether the task's machine is not the one that the client's name refers to now. */
    boolean isOtherMachine(Client client) {
        Site active = context.stateStore().queries().activeSite();
        return machine() != MachinesInService.addressedMachine(client.view(), active);
    }

    /** Whether the machine that the task would replace is in service for its source, and is not silent. */
    boolean replacesLiveMachine(Client client) {
        StateQueries queries = context.stateStore().queries();
        Site replaced = machine().peer();
        if (client.view().drAddress().isEmpty()
                || !RunPlanner.isInService(queries.state(), client, task.subject(), replaced)) {
            return false;
        }
        Endpoint agent = queries.resolvingAt(replaced).agentOf(client);
        try {
            var _ = context.rpcClients()
                    .agent(agent, client.id(), PROBE_TIMEOUT)
                    .describe(DescribeRequest.newBuilder()
                            .setContext(context.rpcClients().context())
                            .build());
            return true;
        } catch (StatusRuntimeException e) {
            // An agent that refuses runs, and so does one that is too busy for more than a
            // connection.
            return AgentReportTruncator.wrapError(e) instanceof RemoteException.Refused
                    || NodeRpcClients.isListening(agent, (int) PROBE_TIMEOUT.toMillis());
        }
    }

    List<CatalogRecord> backups(Client client) {
        StateQueries queries = context.stateStore().queries();
        return new MergedCatalogReader(context.rpcClients(), queries, queries.activeSite())
                .history(client.id())
                .map(CatalogRow::record)
                .toList();
    }

    /**
     * The resolver's answer for a task.
     *
     * @param point empty for a refusal
     */
    record Answer(Resolution resolution, Optional<RecoveryPoint> point) {}

    /** The passive site's machine reads from that site's store, which is sure to have only protected backups. */
    Answer resolve(Client client) {
        Answer own = resolve(client, wish(client));
        Moment common = run.moment();
        if (common == null) {
            return own;
        }
        boolean isAhead = own.point()
                .filter(point -> Continuous.isOf(point.backup()) && point.micros() > common.micros())
                .isPresent();
        Answer answer = isAhead ? resolve(client, Aim.STATE_FROM, common.micros()) : own;
        return run.tasksOf(Kind.RESTORE).size() == 1
                ? answer
                : new Answer(answer.resolution(), answer.point().map(point -> point.endingAt(common.micros())));
    }

    /** As {@link #resolve(Client)}, whatever moment the run has. */
    Answer resolveAlone(Client client) {
        return resolve(client, wish(client));
    }

    Answer resolve(Client client, Aim aim, long micros) {
        return resolve(
                client,
                new Wish(
                        client.name(), task.subject(), aim, micros, wish(client).unclean(), null));
    }

    private Answer resolve(Client client, Wish wish) {
        ClusterState state = context.stateStore().state();
        List<ClientView.Wal> status = context.continuousStatus().apply(client);
        boolean needsProtected = isOtherMachine(client);
        Set<UUID> unprotected = state.jobsOf(client.id()).stream()
                .filter(job -> needsProtected && job.isUnprotectedPiece())
                .map(job -> job.row().orElseThrow().piece())
                .collect(Collectors.toSet());
        List<CatalogRecord> backups = backups(client).stream()
                .filter(row -> !unprotected.contains(row.piece()))
                .toList();
        Resolution resolution = RestorePointResolver.resolve(
                new ClusterHistory(state, client.id(), RecoveryPoint.describe(state, backups), context.ls(), status),
                wish,
                context.nowMicros());
        return new Answer(resolution, RecoveryPoint.of(task.subject(), resolution, backups));
    }

    /**
     * Lets the checkpoint that the restore needs become a backup. Only a run that changes clients ends jobs for that.
     *
     * @throws ApiException UNAVAILABLE until it is listed, or the resolver's refusal
     */
    RecoveryPoint require(Client client) {
        Answer answer = resolve(client);
        PendingWal pending = answer.resolution().pendingWal();
        if (pending != null && run.changesClients()) {
            pending.jobs().forEach(job -> context.stateStore().state().job(job).ifPresent(context::cancel));
            throw ApiException.unavailable(
                    "The newest data is not listed yet", "See whether the storage answers: holdfast status");
        }
        return answer.point()
                .orElseThrow(() ->
                        toException(Objects.requireNonNull(answer.resolution().refusal()), pending != null));
    }

    /** Throws what {@link #require} will throw later, when the applications have been stopped. */
    void requireInAdvance(Client client) {
        long deadline = context.nowMicros() + Micros.of(MAX_WAIT_FOR_WAL);
        // The newest state exists whatever a running job adds, and that job must go on until the
        // stop.
        while (resolve(client).point().isEmpty()) {
            try {
                var _ = require(client);
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.UNAVAILABLE || context.nowMicros() > deadline) {
                    throw e;
                }
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
    }

    /** A time such as "today" ends after the run has begun, and means the newest state. */
    private Wish wish(Client client) {
        Long at = run.request().atMicros();
        boolean isPast = at != null && at < run.started().micros();
        boolean skips = run.request().lastClean()
                || run.mode() == RunMode.TEST
                || task.kind() == Kind.WARM
                || (task.kind() == Kind.PREVIEW && run.mode() == RunMode.MOVE);
        // A move has just backed up all but the servers that ship WAL, and a dump is quicker than an older one with its
        // log.
        boolean takesLastBackup =
                run.mode() == RunMode.MOVE && task.kind() == Kind.RESTORE && !WalSource.isBase(task.subject());
        return new Wish(
                client.name(),
                task.subject(),
                isPast ? Aim.STATE_AT : takesLastBackup ? Aim.BACKUP : Aim.NEWEST,
                isPast ? at : null,
                skips ? Unclean.SKIP : Unclean.REFUSE,
                null);
    }

    /** A plan cannot name a backup's id, so it has advice of its own. */
    private ApiException toException(Refusal refusal, boolean isWalPending) {
        ApiException plain = refusal.toException();
        return new ApiException(
                plain.kind(),
                refusal.message(),
                switch (refusal.reason()) {
                    case NOT_CLEAN -> "Run the plan with --last-clean. After a false alarm: holdfast mark ID good";
                    case TWO_HISTORIES -> "Restore the right one by its id, confirm the machine, and retry";
                    case GAP ->
                        isWalPending
                                ? "A real run first ends the continuous job, which may have that moment"
                                : run.moment() == null
                                        ? "Run the plan with another time, or with none"
                                        : "Run the plan with another time, or with --newest";
                    case NO_BACKUP, NO_DATABASE -> refusal.next();
                });
    }
}
