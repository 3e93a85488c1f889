package io.holdfast.node.access;

import static io.holdfast.node.access.ScopedViews.isInScope;
import static io.holdfast.standard.Permission.BACK_UP;
import static io.holdfast.standard.Permission.RESTORE;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.standard.Permission;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The handlers that {@link CallPolicies} names for calls with a permission check of their own. Each is named after its call. */
final class ScopedCalls {
    private ScopedCalls() {}

    static Object writeResources(ClientScope scope, Apis.Call call) {
        return call.on(ResourceWriteRules.authorize(
                scope, ResourceEditDeriver.of(call, scope.state()).orElseThrow()));
    }

    /** Cancels a job if the caller has the permission to start it. */
    static JobView cancelJob(ClientScope callerScope, UUID id) {
        JobView job = callerScope.api().job(id);
        ClientScope scope = callerScope.withPermission(job.jobKind().writesBackup() ? BACK_UP : RESTORE);
        return ScopedViews.job(
                scope, scope.require(scope.contains(job.client()), "job " + id).cancelJob(id));
    }

    static JobView awaitJob(ClientScope scope, UUID id) {
        return ScopedViews.job(scope, scope.api().awaitJob(id));
    }

    static JobView job(ClientScope scope, UUID id) {
        return ScopedViews.job(scope, scope.api().job(id));
    }

    static JobView startBackup(ClientScope scope, Requests.Backup request) {
        NodeApi node = scope.forClient(request.client());
        RecordGrowthLimit.check(scope.state(), request);
        return ScopedViews.job(scope, node.startBackup(request));
    }

    static JobView startRestore(ClientScope scope, Requests.Restore request) {
        NodeApi node = scope.forPiece(request.piece(), request.targetClient());
        RecordGrowthLimit.check(scope.state(), request);
        return ScopedViews.job(scope, node.startRestore(request));
    }

    static Object reconcileReport(ClientScope scope, Apis.Call call) {
        return ScopedViews.reconcile(scope, scope.forCluster().reconcileReport());
    }

    static Object reconcileSign(ClientScope scope, Requests.Sign request) {
        Saved<ReconcileView> saved = scope.api().reconcileSign(request);
        return saved.with(ScopedViews.reconcile(scope, saved.result()));
    }

    static Object ownApproval(ClientScope scope, Apis.Call call) {
        return call.on(
                scope.withPermission(Permission.APPROVE).require(scope.rights().mayChange(), "anybody"));
    }

    static Object resources(ClientScope scope, @Nullable String type) {
        return ScopedViews.resources(scope, scope.api().resources(type));
    }

    static Object forecast(ClientScope scope, Requests.Changes changes) {
        return ResourceWriteRules.authorize(scope, changes).forecast(changes);
    }

    static Object clients(ClientScope scope) {
        return scope.filter(scope.api().clients(), ClientView::id);
    }

    static Object certifyAgent(ClientScope scope, CertificateApi.AgentToCertify agent) {
        return scope.require(scope.contains(agent.client()), "client " + agent.client())
                .certifyAgent(agent);
    }

    static Object ls(ClientScope scope, Requests.Listing request) {
        return scope.forPiece(request.piece(), request.via()).ls(request);
    }

    static Object changes(ClientScope scope, BrowseApi.Comparison request) {
        var _ = scope.forPiece(request.since());
        return scope.forPiece(request.piece()).changes(request);
    }

    /** Restricts the search rather than its results, because every queried agent learns the pattern. */
    static Object find(ClientScope scope, FindApi.Search search) {
        NodeApi node = search.client() == null ? scope.api() : scope.forClient(search.client());
        return node.find(search.within(scope.rights().toString()));
    }

    static Object endings(ClientScope scope) {
        return scope.api().endings().stream()
                .filter(e -> isInScope(scope, e.id()))
                .toList();
    }

    static Object holds(ClientScope scope) {
        return scope.api().holds().stream()
                .filter(h -> isInScope(scope, h.id()))
                .toList();
    }

    static Object hold(ClientScope scope, Requests.Hold hold) {
        return hold.piece() == null
                ? scope.forClient(hold.client()).hold(hold)
                : scope.forPiece(hold.piece(), hold.client()).hold(hold);
    }

    static Object release(ClientScope scope, Requests.Release request) {
        return scope.require(isInScope(scope, request.hold()), "hold " + request.hold())
                .release(request);
    }

    static Object takeBack(ClientScope scope, Requests.TakeBack request) {
        boolean allowed = request.ids().stream().allMatch(id -> isInScope(scope, id));
        return scope.require(allowed, "all of these").takeBack(request);
    }

    static Object expire(ClientScope scope, Requests.Expire request) {
        request.pieces().forEach(scope::forPiece);
        return (request.unlistedOf() == null ? scope.api() : scope.forClient(request.unlistedOf())).expire(request);
    }
}
