package io.holdfast.node.access;

import static io.holdfast.standard.Permission.BACK_UP;
import static io.holdfast.standard.Permission.EXPIRE;
import static io.holdfast.standard.Permission.HOLD;
import static io.holdfast.standard.Permission.MAINTAIN;
import static io.holdfast.standard.Permission.MOVE;
import static io.holdfast.standard.Permission.RESTORE;
import static io.holdfast.standard.Permission.VIEW;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.MethodApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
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

/** The table of the {@link Gate}: who may make which call, by its method's name. What is not named is for administrators. */
final class Rules {
    private final Map<String, BiFunction<Reach, Apis.Call, Object>> rules = new HashMap<>();

    Rules() {
        history();
        sites();
        cluster();
        clients();
        files();
        groups();
        whole(Permission.AUDIT, "audit", "auditPart", "verifyAudit");
        people();
    }

    private void people() {
        anybody("changeOwnAccount");
        whole(Permission.AUDIT, "accounts");
        whole(Permission.REVOKE, "deleteAccount");
        somewhere(VIEW, "systems", (reach, call) -> call.on(reach.api()));
        scoped(VIEW, "verdicts", String.class, (r, client) -> r.forClient(client).verdicts(client));
        scoped(VIEW, "messages", String.class, (r, client) -> r.forClient(client).messages(client));
        scoped(
                BACK_UP,
                "writeMessage",
                OwnerApi.Writing.class,
                (r, writing) -> r.forClient(writing.client()).writeMessage(writing));
    }

    /** Sums cannot be narrowed afterwards: the first two are made of the caller's clients alone. */
    private void history() {
        somewhere(VIEW, "history", (reach, call) -> call.on(reach.api()));
        judged(VIEW, "searchJobs", JobSearchApi.Search.class, Shown::found);
        whole(VIEW, "storeForecasts");
        judged(VIEW, "jobCourse", UUID.class, Shown::course);
    }

    /** To sign an order takes the passphrase, and the right to see sealed pieces. */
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

        scoped(VIEW, "status", Shown::status);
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
                (r, _) -> Shown.reconcile(r, r.forAll().reconcileReport()));
        judged(
                MOVE,
                "reconcileSign",
                Requests.Sign.class,
                (r, sign) -> {
                    Saved<ReconcileView> saved = r.api().reconcileSign(sign);
                    return saved.with(Shown.reconcile(r, saved.result()));
                });

        whole(Permission.REVOKE, "revoke");

        // Whose requests one sees, and whose yes counts, is the business of the queue.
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
                (r, type) -> Shown.resources(r, r.api().resources(type)));
        judged(
                VIEW,
                "forecast",
                Requests.Changes.class,
                (r, changes) -> Writes.allowed(r, changes).forecast(changes));
        for (String write : List.of("putResource", "deleteResource", "change")) {
            put(write, Rules::write);
        }
        somewhere(MOVE, "reconcileApply", Rules::write);
    }

    private static Object write(Reach reach, Apis.Call call) {
        return call.on(Writes.allowed(reach, Edits.of(call, reach.state()).orElseThrow()));
    }

    private void clients() {
        scoped(VIEW, "clients", r -> r.only(r.api().clients(), ClientView::id));
        scoped(VIEW, "piece", UUID.class, (r, id) -> r.forPiece(id).piece(id));
        scoped(VIEW, "pieces", Requests.PieceFilter.class, Shown::pieces);
        scoped(VIEW, "listPieces", Requests.PieceFilter.class, Shown::listPieces);
        judged(VIEW, "jobs", Requests.JobFilter.class, Shown::jobs);
        judged(VIEW, "job", UUID.class, (r, id) -> Shown.job(r, r.api().job(id)));
        judged(VIEW, "cancelJob", UUID.class, Rules::cancel);
        judged(
                BACK_UP,
                "startBackup",
                Requests.Backup.class,
                (r, b) -> {
                    NodeApi node = r.forClient(b.client());
                    Room.require(r.state(), b);
                    return Shown.job(r, node.startBackup(b));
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
        somewhere(RESTORE, "sealedPiece", Rules::sealedPiece);
        judged(
                RESTORE,
                "startRestore",
                Requests.Restore.class,
                (r, a) -> {
                    NodeApi node = r.forPiece(a.piece(), a.targetClient());
                    Room.require(r.state(), a);
                    return Shown.job(r, node.startRestore(a));
                });
        scoped(
                RESTORE,
                "ls",
                Requests.Listing.class,
                (r, a) -> r.forPiece(a.piece(), a.via()).ls(a));

        scoped(VIEW, "retention", Shown::retention);
        scoped(
                VIEW,
                "endings",
                r -> r.api().endings().stream().filter(e -> Shown.isOwn(r, e.id())).toList());
        scoped(
                VIEW,
                "holds",
                r -> r.api().holds().stream().filter(h -> Shown.isOwn(r, h.id())).toList());
        scoped(
                HOLD,
                "hold",
                Requests.Hold.class,
                (r, h) ->
                        (h.piece() == null
                                        ? r.forClient(h.client())
                                        : r.forPiece(h.piece(), h.client()))
                                .hold(h));
        scoped(
                HOLD,
                "release",
                Requests.Release.class,
                (r, a) -> r.when(Shown.isOwn(r, a.hold()), "hold " + a.hold()).release(a));
        scoped(
                HOLD,
                "takeBack",
                Requests.TakeBack.class,
                (r, a) ->
                        r.when(a.ids().stream().allMatch(id -> Shown.isOwn(r, id)), "all of these")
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

    /** It is of use only with the sealed keys, which {@link Shown} keeps from most. */
    private static Object sealedPiece(Reach reach, Apis.Call call) {
        Reach moves = reach.to(MOVE);
        if (!moves.isAll()) {
            throw moves.refusal("open a client's backups for another client");
        }
        return call.on(reach.api());
    }

    /** A job is stopped by whoever could have started it. */
    private static JobView cancel(Reach any, UUID id) {
        JobView job = any.api().job(id);
        Reach reach = any.to(job.kind().equals("backup") ? BACK_UP : RESTORE);
        return Shown.job(reach, reach.when(reach.has(job.client()), "job " + id).cancelJob(id));
    }

    /** The question is narrowed, not the answer: each agent that is asked learns the pattern. */
    private void files() {
        scoped(
                RESTORE,
                "find",
                FindApi.Search.class,
                (r, s) ->
                        (s.client() == null ? r.api() : r.forClient(s.client()))
                                .find(s.within(r.rights().toString())));
    }

    // ---------------------------------------------------------------- kinds of lines

    /** For everybody who is let in: it tells of no client, or is about the caller himself. */
    private void anybody(String... names) {
        for (String name : names) {
            put(name, (reach, call) -> call.on(reach.api()));
        }
    }

    /** For those who have a permission for everything. */
    private void whole(Permission permission, String... names) {
        for (String name : names) {
            put(name, (reach, call) -> call.on(reach.to(permission).forAll()));
        }
    }

    /** The same; and for who has it within a scope, {@code within} checks, makes the call, and narrows its answer. */
    private <A> void scoped(
            Permission permission,
            String name,
            Class<A> argument,
            BiFunction<Reach, A, Object> within) {
        somewhere(
                permission,
                name,
                (reach, call) ->
                        reach.isAll()
                                ? call.on(reach.api())
                                : within.apply(reach, argument.cast(call.argument())));
    }

    private void scoped(Permission permission, String name, Function<Reach, Object> within) {
        scoped(permission, name, Void.class, (reach, _) -> within.apply(reach));
    }

    /** For who has a permission somewhere, and {@code rule} is asked also where that is everywhere. */
    private <A> void judged(
            Permission permission,
            String name,
            Class<A> argument,
            BiFunction<Reach, A, Object> rule) {
        somewhere(
                permission,
                name,
                (reach, call) -> rule.apply(reach, argument.cast(call.argument())));
    }

    private void somewhere(
            Permission permission, String name, BiFunction<Reach, Apis.Call, Object> rule) {
        put(
                name,
                (any, call) -> {
                    Reach reach = any.to(permission);
                    if (!reach.rights().maySomewhere(permission)) {
                        throw reach.refusal(permission.deed());
                    }
                    return rule.apply(reach, call);
                });
    }

    private void put(String name, BiFunction<Reach, Apis.Call, Object> rule) {
        long methods =
                Arrays.stream(NodeApi.class.getMethods())
                        .filter(m -> m.getName().equals(name))
                        .count();
        if (methods != 1 || rules.put(name, rule) != null) {
            throw new IllegalStateException(
                    name + " must be one method of NodeApi, and have one rule");
        }
    }

    /** Makes a call as far as its rule allows. */
    Object answer(Apis.Call call, Reach reach) {
        BiFunction<Reach, Apis.Call, Object> rule = rules.get(call.name());
        return rule == null
                ? call.on(reach.to(Permission.ADMINISTER).forAll())
                : rule.apply(reach, call);
    }
}
