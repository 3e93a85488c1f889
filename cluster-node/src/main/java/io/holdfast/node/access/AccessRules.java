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
    private final Map<String, BiFunction<ClientScope, Apis.Call, Object>> rules = new HashMap<>();

    AccessRules() {
        history();
        sites();
        cluster();
        clients();
        files();
        contents();
        groups();
        whole(Permission.AUDIT, "audit", "auditPart", "verifyAudit");
        people();
    }

    private void people() {
        anybody("changeOwnAccount");
        whole(Permission.AUDIT, "accounts");
        whole(Permission.REVOKE, "deleteAccount");
        somewhere(VIEW, "systems", (scope, call) -> call.on(scope.api()));
        scoped(VIEW, "verdicts", String.class, (r, client) -> r.forClient(client).verdicts(client));
        scoped(VIEW, "messages", String.class, (r, client) -> r.forClient(client).messages(client));
        scoped(
                BACK_UP,
                "writeMessage",
                OwnerApi.Writing.class,
                (r, writing) -> r.forClient(writing.client()).writeMessage(writing));
    }

    /** Totals cannot be filtered afterwards, so history and job search compute them from the caller's clients only. */
    private void history() {
        somewhere(VIEW, "history", (scope, call) -> call.on(scope.api()));
        judged(VIEW, "searchJobs", JobSearchApi.Search.class, ScopedViews::found);
        whole(VIEW, "storeForecasts");
        judged(VIEW, "jobCourse", UUID.class, ScopedViews::course);
    }

    /** Signing a group restore order needs the passphrase and the permission to read sealed backups. */
    private void groups() {
        whole(RESTORE, "prepareGroupRestore", "startGroupRestore", "cancelGroupRestore");
        whole(VIEW, "groupRestores", "groupRestore");
    }

    private void sites() {
        anybody("standing");
        whole(VIEW, "outlook");
    }

    private void cluster() {
        anybody("health");

        scoped(VIEW, "status", ScopedViews::status);
        whole(VIEW, "metrics", "resolve", "certificates", "storages", "gc", "gcPlan");
        whole(VIEW, "failoverPreflight", "lossLedger", "move");

        whole(EXPIRE, "confirmClock");
        whole(MAINTAIN, "verify", "collect", "testAlert");

        whole(MOVE, "failover", "switchover", "autoFailover", "rehearse");
        whole(MOVE, "storageFailover", "storageFailback", "abandonSite");

        judged(
                VIEW,
                "reconcileReport",
                Void.class,
                (r, _) -> ScopedViews.reconcile(r, r.forAll().reconcileReport()));
        judged(
                MOVE,
                "reconcileSign",
                Requests.Sign.class,
                (r, sign) -> {
                    Saved<ReconcileView> saved = r.api().reconcileSign(sign);
                    return saved.with(ScopedViews.reconcile(r, saved.result()));
                });

        whole(Permission.REVOKE, "revoke");

        // ApprovalGate decides which requests a caller sees and whose approval counts.
        anybody("approvals");
        whole(Permission.APPROVE, "approve");
        for (String own : List.of("reject", "joinFourEyes")) {
            put(
                    own,
                    (r, call) ->
                            call.on(
                                    r.to(Permission.APPROVE)
                                            .when(r.rights().mayChange(), "anybody")));
        }

        judged(
                VIEW,
                "resources",
                String.class,
                (r, type) -> ScopedViews.resources(r, r.api().resources(type)));
        judged(
                VIEW,
                "forecast",
                Requests.Changes.class,
                (r, changes) -> ResourceWriteRules.allowed(r, changes).forecast(changes));
        for (String write : List.of("putResource", "deleteResource", "change")) {
            put(write, AccessRules::write);
        }
        somewhere(MOVE, "reconcileApply", AccessRules::write);
    }

    private static Object write(ClientScope scope, Apis.Call call) {
        return call.on(
                ResourceWriteRules.allowed(
                        scope, ResourceEditDeriver.of(call, scope.state()).orElseThrow()));
    }

    private void clients() {
        scoped(VIEW, "clients", r -> r.only(r.api().clients(), ClientView::id));
        scoped(VIEW, "piece", UUID.class, (r, id) -> r.forPiece(id).piece(id));
        scoped(VIEW, "pieces", Requests.PieceFilter.class, ScopedViews::pieces);
        scoped(VIEW, "listPieces", Requests.PieceFilter.class, ScopedViews::listPieces);
        judged(VIEW, "jobs", Requests.JobFilter.class, ScopedViews::jobs);
        judged(VIEW, "job", UUID.class, (r, id) -> ScopedViews.job(r, r.api().job(id)));
        judged(VIEW, "cancelJob", UUID.class, AccessRules::cancel);
        judged(
                BACK_UP,
                "startBackup",
                Requests.Backup.class,
                (r, b) -> {
                    NodeApi node = r.forClient(b.client());
                    RecordGrowthLimit.require(r.state(), b);
                    return ScopedViews.job(r, node.startBackup(b));
                });
        scoped(
                Permission.CLIENTS,
                "certifyAgent",
                CertificateApi.AgentToCertify.class,
                (r, a) -> r.when(r.has(a.client()), "client " + a.client()).certifyAgent(a));

        whole(VIEW, "methods");
        scoped(
                Permission.CLIENTS,
                "pushMethods",
                MethodApi.Push.class,
                (r, push) -> r.forClient(push.client()).pushMethods(push));

        judged(
                RESTORE,
                "startRestore",
                Requests.Restore.class,
                (r, a) -> {
                    NodeApi node = r.forPiece(a.piece(), a.targetClient());
                    RecordGrowthLimit.require(r.state(), a);
                    return ScopedViews.job(r, node.startRestore(a));
                });
        scoped(
                RESTORE,
                "ls",
                Requests.Listing.class,
                (r, a) -> r.forPiece(a.piece(), a.via()).ls(a));

        scoped(VIEW, "retention", ScopedViews::retention);
        scoped(
                VIEW,
                "endings",
                r -> r.api().endings().stream().filter(e -> ScopedViews.isOwn(r, e.id())).toList());
        scoped(
                VIEW,
                "holds",
                r -> r.api().holds().stream().filter(h -> ScopedViews.isOwn(r, h.id())).toList());
        scoped(
                HOLD,
                "hold",
                Requests.Hold.class,
                (r, h) ->
                        (h.piece() == null
                                        ? r.forClient(h.client())
                                        : r.forPiece(h.piece(), h.client()))
                                .hold(h));
        scoped(HOLD, "mark", LifetimeApi.Marking.class, (r, a) -> r.forPiece(a.piece()).mark(a));
        scoped(
                RESTORE,
                "confirm",
                LifetimeApi.Confirmation.class,
                (r, a) -> r.forClient(a.client()).confirm(a));
        scoped(
                HOLD,
                "release",
                Requests.Release.class,
                (r, a) -> r.when(ScopedViews.isOwn(r, a.hold()), "hold " + a.hold()).release(a));
        scoped(
                HOLD,
                "takeBack",
                Requests.TakeBack.class,
                (r, a) ->
                        r.when(
                                        a.ids().stream().allMatch(id -> ScopedViews.isOwn(r, id)),
                                        "all of these")
                                .takeBack(a));
        scoped(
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
    private void contents() {
        scoped(RESTORE, "sealedPiece", UUID.class, (r, id) -> r.forPiece(id).sealedPiece(id));
        scoped(
                RESTORE,
                "frames",
                PieceApi.FrameRequest.class,
                (r, a) -> r.forPiece(a.piece()).frames(a));
        scoped(
                RESTORE,
                "changes",
                BrowseApi.Comparison.class,
                (r, a) -> {
                    var _ = r.forPiece(a.since());
                    return r.forPiece(a.piece()).changes(a);
                });
        scoped(RESTORE, "downloadable", UUID.class, (r, id) -> r.forPiece(id).downloadable(id));
        scoped(
                RESTORE,
                "startDownload",
                BrowseApi.DownloadRequest.class,
                (r, a) -> r.forPiece(a.piece()).startDownload(a));
        somewhere(RESTORE, "readDownload", (scope, call) -> call.on(scope.api()));
    }

    /** Cancels a job if the caller has the permission to start it. */
    private static JobView cancel(ClientScope any, UUID id) {
        JobView job = any.api().job(id);
        ClientScope scope = any.to(job.jobKind().writesBackup() ? BACK_UP : RESTORE);
        return ScopedViews.job(
                scope, scope.when(scope.has(job.client()), "job " + id).cancelJob(id));
    }

    /** Restricts the search rather than its results, because every queried agent learns the pattern. */
    private void files() {
        scoped(
                RESTORE,
                "find",
                FindApi.Search.class,
                (r, s) ->
                        (s.client() == null ? r.api() : r.forClient(s.client()))
                                .find(s.within(r.rights().toString())));
    }

    /** Allows the calls to any authenticated user. Only for calls that reveal no client, or concern only the caller. */
    private void anybody(String... names) {
        for (String name : names) {
            put(name, (scope, call) -> call.on(scope.api()));
        }
    }

    /** Allows the calls to users who have the permission for the whole cluster. */
    private void whole(Permission permission, String... names) {
        for (String name : names) {
            put(name, (scope, call) -> call.on(scope.to(permission).forAll()));
        }
    }

    /**
     * Allows the call to users with the cluster-wide permission. For users with a limited scope, {@code scopedRule} checks the
     * call, makes it and filters the result.
     */
    private <A> void scoped(
            Permission permission,
            String name,
            Class<A> argument,
            BiFunction<ClientScope, A, Object> within) {
        somewhere(
                permission,
                name,
                (scope, call) ->
                        scope.isAll()
                                ? call.on(scope.api())
                                : within.apply(scope, argument.cast(call.argument())));
    }

    private void scoped(Permission permission, String name, Function<ClientScope, Object> within) {
        scoped(permission, name, Void.class, (scope, _) -> within.apply(scope));
    }

    /** Requires the permission in any scope, and applies {@code rule} even if the scope is the whole cluster. */
    private <A> void judged(
            Permission permission,
            String name,
            Class<A> argument,
            BiFunction<ClientScope, A, Object> rule) {
        somewhere(
                permission,
                name,
                (scope, call) -> rule.apply(scope, argument.cast(call.argument())));
    }

    private void somewhere(
            Permission permission, String name, BiFunction<ClientScope, Apis.Call, Object> rule) {
        put(
                name,
                (any, call) -> {
                    ClientScope scope = any.to(permission);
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
        if (methods != 1 || rules.put(name, rule) != null) {
            throw new IllegalStateException(
                    name + " must be one method of NodeApi, and have one rule");
        }
    }

    /** Makes the call if its rule allows it. */
    Object answer(Apis.Call call, ClientScope scope) {
        BiFunction<ClientScope, Apis.Call, Object> rule = rules.get(call.name());
        return rule == null
                ? call.on(scope.to(Permission.ADMINISTER).forAll())
                : rule.apply(scope, call);
    }
}
