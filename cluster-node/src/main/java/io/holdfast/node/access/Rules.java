package io.holdfast.node.access;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.Permission;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import static io.holdfast.standard.Permission.VIEW;
import static io.holdfast.standard.Permission.RESTORE;
import static io.holdfast.standard.Permission.BACK_UP;
import static io.holdfast.standard.Permission.HOLD;
import static io.holdfast.standard.Permission.EXPIRE;
import static io.holdfast.standard.Permission.MAINTAIN;
import static io.holdfast.standard.Permission.MOVE;

/** The table of the {@link Gate}: who may make which call, by its method's name. What is not named is for administrators. */
final class Rules {
    private final Map<String, BiFunction<Reach, Apis.Call, Object>> rules = new HashMap<>();

    Rules() {
        history();
        cluster();
        clients();
        whole(Permission.AUDIT, "audit", "auditPart", "verifyAudit");
    }

    /** Sums cannot be narrowed afterwards: the first two are made of the caller's clients alone. */
    private void history() {
        somewhere(VIEW, "history", (reach, call) -> call.on(reach.api()));
        somewhere(VIEW, "searchJobs", (reach, call) -> call.on(reach.api()));
        whole(VIEW, "storeForecasts");
        scoped(
                VIEW,
                "jobCourse",
                UUID.class,
                (r, id) -> r.forClient(r.api().jobCourse(id).job().clientName()).jobCourse(id));
    }

    private void cluster() {
        anybody("health");

        whole(VIEW, "status", "metrics", "resolve", "certificates", "storages", "gc", "gcPlan");
        whole(VIEW, "failoverPreflight", "lossLedger", "move");

        whole(MAINTAIN, "verify", "collect", "testAlert");

        whole(MOVE, "failover", "switchover", "autoFailover", "rehearse", "reconcileSign");
        whole(MOVE, "storageFailover", "storageFailback", "abandonSite");
    }

    private void clients() {
        scoped(VIEW, "clients", r -> r.only(r.api().clients(), ClientView::id));
        scoped(VIEW, "piece", UUID.class, (r, id) -> r.forPiece(id).piece(id));
        whole(VIEW, "jobs", "pieces", "retention", "endings", "holds");

        scoped(
                BACK_UP,
                "startBackup",
                Requests.Backup.class,
                (r, b) -> r.forClient(b.client()).startBackup(b));

        scoped(RESTORE, "sealedPiece", UUID.class, (r, id) -> r.forPiece(id).sealedPiece(id));
        whole(RESTORE, "startRestore", "ls", "job");

        whole(HOLD, "hold", "release", "takeBack");
        whole(EXPIRE, "expire");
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
