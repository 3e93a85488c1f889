package io.holdfast.node.access;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.standard.Letters;
import java.lang.reflect.Method;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * How a node treats one call of its API.
 *
 * @param <A> the type of the call's argument
 * @param method of {@link NodeApi}
 * @param access applies to callers who are neither administrators, nodes nor data owners
 * @param ownerAccess checks and makes a data owner's call
 * @param mayNeedApproval whether {@link ApprovalReason} is asked about each call
 * @param action the call's name in the audit log
 */
public record CallPolicy<A>(
        Method method,
        Routing routing,
        AccessRule<? super A> access,
        BiFunction<OwnerAccessRules, Apis.Call, Object> ownerAccess,
        boolean mayNeedApproval,
        Audit audit,
        String action) {
    /** Which node serves a call. A call is forwarded at most once. */
    public enum Routing {
        /** The node that received it. */
        LOCAL,
        /** The leader of the active site, or this node if the leader is unreachable. */
        PREFER_LEADER,
        /** Only the leader of the active site. */
        LEADER,
        /** The service decides, because it does more than pass on the response. */
        BY_SERVICE
    }

    /** When a call is written to the audit log. */
    public enum Audit {
        NEVER,
        /** Only if it is refused for lack of permission. */
        IF_FORBIDDEN,
        /** By the node that serves it. */
        ALWAYS,
        /** By the node that received it, for a call that fans out to every node. */
        AT_FIRST_NODE
    }

    static <A> CallPolicy<A> unaudited(BiConsumer<NodeApi, A> call, Routing routing, AccessRule<? super A> access) {
        return CallPolicy.<A>audited(call, routing, access).when(Audit.NEVER);
    }

    static CallPolicy<Void> unaudited(Consumer<NodeApi> call, Routing routing, AccessRule<Object> access) {
        return audited(call, routing, access).when(Audit.NEVER);
    }

    static <A> CallPolicy<A> audited(BiConsumer<NodeApi, A> call, Routing routing, AccessRule<? super A> access) {
        return of(Apis.methodOf(api -> call.accept(api, null)), routing, access);
    }

    static CallPolicy<Void> audited(Consumer<NodeApi> call, Routing routing, AccessRule<Object> access) {
        return of(Apis.methodOf(call), routing, access);
    }

    /** Data owners are refused, and the action is the words of the method's name: {@code start backup}. */
    private static <A> CallPolicy<A> of(Method method, Routing routing, AccessRule<? super A> access) {
        String action = splitCamelCase(method.getName());
        return new CallPolicy<>(method, routing, access, OwnerAccessRules::refuse, false, Audit.ALWAYS, action);
    }

    CallPolicy<A> as(String newAction) {
        return new CallPolicy<>(method, routing, access, ownerAccess, mayNeedApproval, audit, newAction);
    }

    CallPolicy<A> when(Audit newAudit) {
        return new CallPolicy<>(method, routing, access, ownerAccess, mayNeedApproval, newAudit, action);
    }

    CallPolicy<A> withApproval() {
        return new CallPolicy<>(method, routing, access, ownerAccess, true, audit, action);
    }

    /** Admits data owners through a handler that checks and makes the call. */
    CallPolicy<A> forOwners(BiFunction<OwnerAccessRules, A, Object> handler) {
        return withOwnerAccess(
                (rules, call) -> AccessRule.withArgument(call, (A argument) -> handler.apply(rules, argument)));
    }

    /** Only for calls that reveal no client, or only the caller's own. */
    CallPolicy<A> forAnyOwner() {
        return withOwnerAccess(OwnerAccessRules::pass);
    }

    private CallPolicy<A> withOwnerAccess(BiFunction<OwnerAccessRules, Apis.Call, Object> rule) {
        return new CallPolicy<>(method, routing, access, rule, mayNeedApproval, audit, action);
    }

    public static String splitCamelCase(String camelCase) {
        return camelCase.replaceAll("([A-Z])", " $1").transform(Letters::lower);
    }
}
