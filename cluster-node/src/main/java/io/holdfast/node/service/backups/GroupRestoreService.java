package io.holdfast.node.service.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.GroupRestoreApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.grouprestore.GroupRestorePlanner;
import io.holdfast.node.grouprestore.GroupRestoreRecord;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Stores and lists group restores. The leader's {@code GroupRestorer} runs them. Thread-safe. */
public record GroupRestoreService(
        LeaderRouter router, RaftClusterStateStore stateStore, PieceService pieces, InstantSource clock)
        implements GroupRestoreApi {
    private static final String LIST_HINT = "See: holdfast group restores";
    private static final int MAX_ATTEMPTS = 3;

    // Like all restores, these calls bypass the ack policy, since they may follow a disaster.

    @Override
    public Saved<GroupRestore> prepareGroupRestore(GroupPlan plan) {
        return router.saveBypassingPolicy(() -> prepare(plan));
    }

    private synchronized GroupRestore prepare(GroupPlan plan) {
        Optional<GroupRestoreRecord> known = GroupRestoreRecord.find(stateStore.state(), plan.id());
        known.ifPresent(GroupRestoreService::requireOwnedByCaller);
        // A fully prepared job is left unchanged, because an approver may be reviewing it.
        if (known.filter(job -> job.hasAllPages(stateStore.state()) || job.state() != GroupState.PREPARED)
                .isEmpty()) {
            StateQueries queries = stateStore.queries();
            GroupRestorePlanner.prepare(
                            plan,
                            queries,
                            piece -> pieces.catalogRow(queries, piece).record(),
                            caller(),
                            clock.instant())
                    .forEach(stateStore::submit);
        }
        return job(plan.id()).toView(stateStore.state(), false);
    }

    private static String caller() {
        return Caller.current().orElseThrow().id();
    }

    private static void requireOwnedByCaller(GroupRestoreRecord job) {
        if (!job.terms().by().equals(caller())) {
            throw ApiException.forbidden(
                    "Refused: group restore " + job.id() + " belongs to "
                            + job.terms().by(),
                    "Create one of your own");
        }
    }

    @Override
    public Saved<GroupRestore> startGroupRestore(GroupStart start) {
        return router.saveBypassingPolicy(() -> start(start.id()));
    }

    private synchronized GroupRestore start(UUID id) {
        GroupRestoreRecord job = job(id);
        requireOwnedByCaller(job);
        if (!job.hasAllPages(stateStore.state())
                || job.state() == GroupState.CANCELLING
                || job.state() == GroupState.CANCELLED) {
            throw ApiException.refused(
                    "Refused: group restore %s was cancelled, has expired, or was not fully prepared".formatted(id),
                    "Run the command again");
        }
        if (job.state() == GroupState.PREPARED) {
            stateStore.submit(job.updateCommand(GroupState.RUNNING));
        }
        return job(id).toView(stateStore.state(), false);
    }

    @Override
    public Saved<GroupRestore> cancelGroupRestore(UUID id) {
        return router.saveBypassingPolicy(() -> cancel(id));
    }

    private synchronized GroupRestore cancel(UUID id) {
        for (int tries = 1; ; tries++) {
            GroupRestoreRecord job = job(id);
            if (job.state() != GroupState.PREPARED && job.state() != GroupState.RUNNING) {
                return job.toView(stateStore.state(), false);
            }
            try {
                stateStore.submit(job.updateCommand(GroupState.CANCELLING));
            } catch (ApiException e) {
                // The write is refused if the job started or ended concurrently.
                if (e.kind() != ApiException.Kind.REFUSED || tries >= MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    @Override
    public List<GroupRestore> groupRestores() {
        ClusterState state = stateStore.state();
        return GroupRestoreRecord.all(state).stream()
                .map(job -> job.toView(state, false))
                .toList();
    }

    @Override
    public GroupRestore groupRestore(UUID id) {
        ClusterState state = stateStore.state();
        return job(state, id).toView(state, true);
    }

    private GroupRestoreRecord job(UUID id) {
        return job(stateStore.state(), id);
    }

    private static GroupRestoreRecord job(ClusterState state, UUID id) {
        return GroupRestoreRecord.find(state, id)
                .orElseThrow(() -> ApiException.notFound("There is no group restore " + id, LIST_HINT));
    }
}
