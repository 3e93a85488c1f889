package io.holdfast.node.access;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.plans.Plans;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.Permission;
import java.util.List;
import java.util.UUID;

/** The handlers that {@link CallPolicies} names for recovery plans. A run takes the rights that its restores, backups and switchover take. */
final class PlanAccess {
    private PlanAccess() {}

    static PlanRun startPlan(ClientScope scope, PlanApi.PlanStart request) {
        StateQueries queries = StateQueries.of(scope.state());
        List<UUID> clients = Plans.require(queries, request.plan()).clients().stream()
                .map(name -> queries.client(name).id())
                .toList();
        RunStore.find(scope.state(), request.id())
                .ifPresent(known ->
                        authorize(scope, known.run().request(), known.run().clients()));
        return authorize(scope, request, clients).startPlan(request);
    }

    static PlanRun controlPlan(ClientScope scope, PlanApi.PlanControl request) {
        PlanRun run = RunStore.require(scope.state(), request.run()).run();
        return authorize(scope, run.request(), run.clients()).controlPlan(request);
    }

    private static NodeApi authorize(ClientScope scope, PlanApi.PlanStart request, List<UUID> clients) {
        if (request.to() != null) {
            var _ = scope.withPermission(Permission.MOVE).forCluster();
            var _ = forAll(scope.withPermission(Permission.BACK_UP), request.plan(), clients);
        }
        return forAll(scope, request.plan(), clients);
    }

    private static NodeApi forAll(ClientScope scope, String plan, List<UUID> clients) {
        return scope.require(containsAll(scope, clients), "all clients of plan " + plan);
    }

    private static boolean containsAll(ClientScope scope, List<UUID> clients) {
        return scope.isClusterWide() || clients.stream().allMatch(scope::contains);
    }

    static List<PlanRun> planRuns(ClientScope scope) {
        return scope.api().planRuns().stream()
                .filter(run -> containsAll(scope, run.clients()))
                .toList();
    }

    static PlanRun planRun(ClientScope scope, UUID id) {
        return forRun(scope, id).planRun(id);
    }

    private static NodeApi forRun(ClientScope scope, UUID id) {
        return scope.require(
                scope.isClusterWide()
                        || containsAll(
                                scope, RunStore.require(scope.state(), id).run().clients()),
                "run " + id);
    }

    static List<PlanApi.GuestScreen> planScreens(ClientScope scope, UUID id) {
        return forRun(scope, id).planScreens(id);
    }

    static List<PlanApi.PlanReadiness> plans(ClientScope scope) {
        return scope.api().plans().stream()
                .filter(plan -> containsAll(scope, plan.clients()))
                .toList();
    }
}
