package io.holdfast.node.access;

import static io.holdfast.standard.Permission.BACK_UP;
import static io.holdfast.standard.Permission.EXPIRE;
import static io.holdfast.standard.Permission.HOLD;
import static io.holdfast.standard.Permission.MAINTAIN;
import static io.holdfast.standard.Permission.MOVE;
import static io.holdfast.standard.Permission.RESTORE;
import static io.holdfast.standard.Permission.VIEW;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LifetimeApi;
import io.holdfast.node.api.MethodApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.standard.Permission;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The {@link Authorizer}'s permission table, by method name. Unlisted calls are for administrators only. */
final class AccessRules {
    private final Map<String, BiFunction<ClientScope, Apis.Call, Object>> rulesByMethod =
            new HashMap<>();

    AccessRules() {
        addHistoryRules();
        addSiteRules();
        addClusterRules();
        addClientRules();
        addFileSearchRules();
        addContentRules();
        addGroupRestoreRules();
        allowClusterWide(Permission.AUDIT, "audit", "auditPart", "verifyAudit");
        addUserRules();
    }

    private void addUserRules() {
        allowAnyUser("changeOwnAccount");
        allowClusterWide(Permission.AUDIT, "accounts");
        allowClusterWide(Permission.REVOKE, "deleteAccount");
        allowInAnyScope(VIEW, "systems", (scope, call) -> call.on(scope.api()));
        allowScoped(
                VIEW,
                "verdicts",
                String.class,
                (r, client) -> r.forClient(client).verdicts(client));
        allowScoped(
                VIEW,
                "messages",
                String.class,
                (r, client) -> r.forClient(client).messages(client));
        allowScoped(
                BACK_UP,
                "writeMessage",
                OwnerApi.Writing.class,
                (r, writing) -> r.forClient(writing.client()).writeMessage(writing));
    }

    /** Totals cannot be filtered afterwards, so history and job search compute them from the caller's clients only. */
    private void addHistoryRules() {
        allowInAnyScope(VIEW, "history", (scope, call) -> call.on(scope.api()));
        allowByRule(VIEW, "searchJobs", JobSearchApi.Search.class, ScopedViews::searchJobs);
        allowClusterWide(VIEW, "storeForecasts");
        allowByRule(VIEW, "jobCourse", UUID.class, ScopedViews::jobCourse);
    }

    /** Signing a group restore order needs the passphrase and the permission to read sealed backups. */
    private void addGroupRestoreRules() {
        allowClusterWide(RESTORE, "prepareGroupRestore", "startGroupRestore", "cancelGroupRestore");
        allowClusterWide(VIEW, "groupRestores", "groupRestore");
    }

    private void addSiteRules() {
        allowAnyUser("standing");
        allowClusterWide(VIEW, "outlook");
    }

    private void addClusterRules() {
        allowAnyUser("health");

        allowScoped(VIEW, "status", ScopedViews::status);
        allowClusterWide(VIEW, "metrics", "resolve", "certificates", "storages", "gc", "gcPlan");
        allowClusterWide(VIEW, "failoverPreflight", "lossLedger", "move");

        allowClusterWide(EXPIRE, "confirmClock");
        allowClusterWide(MAINTAIN, "verify", "collect", "testAlert");

        allowClusterWide(MOVE, "failover", "switchover", "autoFailover", "rehearse");
        allowClusterWide(MOVE, "storageFailover", "storageFailback", "abandonSite");

        allowByRule(
                VIEW,
                "reconcileReport",
                Void.class,
                (r, _) -> ScopedViews.reconcile(r, r.forCluster().reconcileReport()));
        allowByRule(
                MOVE,
                "reconcileSign",
                Requests.Sign.class,
                (r, sign) -> {
                    Saved<ReconcileView> saved = r.api().reconcileSign(sign);
                    return saved.with(ScopedViews.reconcile(r, saved.result()));
                });

        allowClusterWide(Permission.REVOKE, "revoke");

        // ApprovalGate decides which requests a caller sees and whose approval counts.
        allowAnyUser("approvals");
        allowClusterWide(Permission.APPROVE, "approve");
        for (String own : List.of("reject", "joinFourEyes")) {
            put(
                    own,
                    (r, call) ->
                            call.on(
                                    r.withPermission(Permission.APPROVE)
                                            .require(r.rights().mayChange(), "anybody")));
        }

        allowByRule(
                VIEW,
                "resources",
                String.class,
                (r, type) -> ScopedViews.resources(r, r.api().resources(type)));
        allowByRule(
                VIEW,
                "forecast",
                Requests.Changes.class,
                (r, changes) -> ResourceWriteRules.authorize(r, changes).forecast(changes));
        for (String write : List.of("putResource", "deleteResource", "change")) {
            put(write, AccessRules::writeResources);
        }
        allowInAnyScope(MOVE, "reconcileApply", AccessRules::writeResources);
    }

    private static Object writeResources(ClientScope scope, Apis.Call call) {
        return call.on(
                ResourceWriteRules.authorize(
                        scope, ResourceEditDeriver.of(call, scope.state()).orElseThrow()));
    }

    private void addClientRules() {
        allowScoped(VIEW, "clients", r -> r.filter(r.api().clients(), ClientView::id));
        allowScoped(VIEW, "piece", UUID.class, (r, id) -> r.forPiece(id).piece(id));
        allowScoped(VIEW, "pieces", Requests.PieceFilter.class, ScopedViews::pieces);
        allowScoped(VIEW, "listPieces", Requests.PieceFilter.class, ScopedViews::listPieces);
        allowByRule(VIEW, "jobs", Requests.JobFilter.class, ScopedViews::jobs);
        allowByRule(VIEW, "job", UUID.class, (r, id) -> ScopedViews.job(r, r.api().job(id)));
        allowByRule(VIEW, "cancelJob", UUID.class, AccessRules::cancel);
        allowByRule(
                BACK_UP,
                "startBackup",
                Requests.Backup.class,
                (r, b) -> {
                    NodeApi node = r.forClient(b.client());
                    RecordGrowthLimit.check(r.state(), b);
                    return ScopedViews.job(r, node.startBackup(b));
                });
        allowScoped(
                Permission.CLIENTS,
                "certifyAgent",
                CertificateApi.AgentToCertify.class,
                (r, a) ->
                        r.require(r.contains(a.client()), "client " + a.client()).certifyAgent(a));

        allowClusterWide(VIEW, "methods");
        allowScoped(
                Permission.CLIENTS,
                "pushMethods",
                MethodApi.Push.class,
                (r, push) -> r.forClient(push.client()).pushMethods(push));

        allowByRule(
                RESTORE,
                "startRestore",
                Requests.Restore.class,
                (r, a) -> {
                    NodeApi node = r.forPiece(a.piece(), a.targetClient());
                    RecordGrowthLimit.check(r.state(), a);
                    return ScopedViews.job(r, node.startRestore(a));
                });
        allowScoped(
                RESTORE,
                "ls",
                Requests.Listing.class,
                (r, a) -> r.forPiece(a.piece(), a.via()).ls(a));

        allowScoped(VIEW, "retention", ScopedViews::retention);
        allowScoped(
                VIEW,
                "endings",
                r ->
                        r.api().endings().stream()
                                .filter(e -> ScopedViews.isInScope(r, e.id()))
                                .toList());
        allowScoped(
                VIEW,
                "holds",
                r ->
                        r.api().holds().stream()
                                .filter(h -> ScopedViews.isInScope(r, h.id()))
                                .toList());
        allowScoped(
                HOLD,
                "hold",
                Requests.Hold.class,
                (r, h) ->
                        (h.piece() == null
                                        ? r.forClient(h.client())
                                        : r.forPiece(h.piece(), h.client()))
                                .hold(h));
        allowScoped(
                HOLD, "mark", LifetimeApi.Marking.class, (r, a) -> r.forPiece(a.piece()).mark(a));
        allowScoped(
                RESTORE,
                "confirm",
                LifetimeApi.Confirmation.class,
                (r, a) -> r.forClient(a.client()).confirm(a));
        allowScoped(
                HOLD,
                "release",
                Requests.Release.class,
                (r, a) ->
                        r.require(ScopedViews.isInScope(r, a.hold()), "hold " + a.hold())
                                .release(a));
        allowScoped(
                HOLD,
                "takeBack",
                Requests.TakeBack.class,
                (r, a) ->
                        r.require(
                                        a.ids().stream()
                                                .allMatch(id -> ScopedViews.isInScope(r, id)),
                                        "all of these")
                                .takeBack(a));
        allowScoped(
                EXPIRE,
                "expire",
                Requests.Expire.class,
                (r, a) -> {
                    a.pieces().forEach(r::forPiece);
                    return (a.unlistedOf() == null ? r.api() : r.forClient(a.unlistedOf()))
                            .expire(a);
                });
    }

    /**
     * Headers and frames are useless without the client's keys, or the sealed keys that {@link ScopedViews} hides from most
     * roles.
     */
    private void addContentRules() {
        allowScoped(RESTORE, "sealedPiece", UUID.class, (r, id) -> r.forPiece(id).sealedPiece(id));
        allowScoped(
                RESTORE,
                "frames",
                PieceApi.FrameRequest.class,
                (r, a) -> r.forPiece(a.piece()).frames(a));
        allowScoped(
                RESTORE,
                "changes",
                BrowseApi.Comparison.class,
                (r, a) -> {
                    var _ = r.forPiece(a.since());
                    return r.forPiece(a.piece()).changes(a);
                });
        allowScoped(
                RESTORE, "downloadable", UUID.class, (r, id) -> r.forPiece(id).downloadable(id));
        allowScoped(
                RESTORE,
                "startDownload",
                BrowseApi.DownloadRequest.class,
                (r, a) -> r.forPiece(a.piece()).startDownload(a));
        allowInAnyScope(RESTORE, "readDownload", (scope, call) -> call.on(scope.api()));
    }

    /** Cancels a job if the caller has the permission to start it. */
    private static JobView cancel(ClientScope callerScope, UUID id) {
        JobView job = callerScope.api().job(id);
        ClientScope scope =
                callerScope.withPermission(job.jobKind().writesBackup() ? BACK_UP : RESTORE);
        return ScopedViews.job(
                scope, scope.require(scope.contains(job.client()), "job " + id).cancelJob(id));
    }

    /** Restricts the search rather than its results, because every queried agent learns the pattern. */
    private void addFileSearchRules() {
        allowScoped(
                RESTORE,
                "find",
                FindApi.Search.class,
                (r, s) ->
                        (s.client() == null ? r.api() : r.forClient(s.client()))
                                .find(s.within(r.rights().toString())));
    }

    /** Allows the calls to any authenticated user. Only for calls that reveal no client, or concern only the caller. */
    private void allowAnyUser(String... names) {
        for (String name : names) {
            put(name, (scope, call) -> call.on(scope.api()));
        }
    }

    /** Allows the calls to users who have the permission for the whole cluster. */
    private void allowClusterWide(Permission permission, String... names) {
        for (String name : names) {
            put(name, (scope, call) -> call.on(scope.withPermission(permission).forCluster()));
        }
    }

    /**
     * Allows the call to users with the cluster-wide permission. For users with a limited scope, {@code scopedRule} checks the
     * call, makes it and filters the result.
     */
    private <A> void allowScoped(
            Permission permission,
            String name,
            Class<A> argumentType,
            BiFunction<ClientScope, A, Object> scopedRule) {
        allowInAnyScope(
                permission,
                name,
                (scope, call) ->
                        scope.isClusterWide()
                                ? call.on(scope.api())
                                : scopedRule.apply(scope, argumentType.cast(call.argument())));
    }

    private void allowScoped(
            Permission permission, String name, Function<ClientScope, Object> scopedRule) {
        allowScoped(permission, name, Void.class, (scope, _) -> scopedRule.apply(scope));
    }

    /** Requires the permission in any scope, and applies {@code rule} even if the scope is the whole cluster. */
    private <A> void allowByRule(
            Permission permission,
            String name,
            Class<A> argumentType,
            BiFunction<ClientScope, A, Object> rule) {
        allowInAnyScope(
                permission,
                name,
                (scope, call) -> rule.apply(scope, argumentType.cast(call.argument())));
    }

    private void allowInAnyScope(
            Permission permission, String name, BiFunction<ClientScope, Apis.Call, Object> rule) {
        put(
                name,
                (callerScope, call) -> {
                    ClientScope scope = callerScope.withPermission(permission);
                    if (!scope.rights().maySomewhere(permission)) {
                        throw scope.refusal(permission.deed());
                    }
                    return rule.apply(scope, call);
                });
    }

    private void put(String name, BiFunction<ClientScope, Apis.Call, Object> rule) {
        long methods =
                Arrays.stream(NodeApi.class.getMethods())
                        .filter(m -> m.getName().equals(name))
                        .count();
        if (methods != 1 || rulesByMethod.put(name, rule) != null) {
            throw new IllegalStateException(
                    name + " must be one method of NodeApi, and have one rule");
        }
    }

    /** Makes the call if its rule allows it. */
    Object invoke(Apis.Call call, ClientScope scope) {
        BiFunction<ClientScope, Apis.Call, Object> rule = rulesByMethod.get(call.name());
        return rule == null
                ? call.on(scope.withPermission(Permission.ADMINISTER).forCluster())
                : rule.apply(scope, call);
    }
}
