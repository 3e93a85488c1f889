package io.holdfast.node.access;

import io.holdfast.node.api.Apis;
import io.holdfast.standard.Permission;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Checks the caller's permission for a call, makes the call, and filters its response.
 *
 * @param <A> the type of argument that the rule reads; {@code Object} if it fits any call
 */
interface AccessRule<A> {
    /** Only for calls that reveal no client, or concern only the caller. */
    AccessRule<Object> ANY_USER = (scope, call) -> call.on(scope.api());

    AccessRule<Object> ADMIN = clusterWide(Permission.ADMINISTER);

    Object invoke(ClientScope scope, Apis.Call call);

    /** Requires the permission for the whole cluster. */
    static AccessRule<Object> clusterWide(Permission permission) {
        return (scope, call) -> call.on(scope.withPermission(permission).forCluster());
    }

    /** Requires the permission for any client. The service limits its response to the caller's clients. */
    static AccessRule<Object> anyScope(Permission permission) {
        return anyScope(permission, ANY_USER);
    }

    /** Requires the permission for any client, then applies the rule. */
    static <A> AccessRule<A> anyScope(Permission permission, AccessRule<A> rule) {
        return (callerScope, call) -> {
            ClientScope scope = callerScope.withPermission(permission);
            if (!scope.rights().maySomewhere(permission)) {
                throw scope.refusal(permission.deed());
            }
            return rule.invoke(scope, call);
        };
    }

    /** Requires the permission for any client. The handler checks and makes the call. */
    static <A> AccessRule<A> withHandler(Permission permission, BiFunction<ClientScope, A, Object> handler) {
        return anyScope(permission, calling(handler));
    }

    /** Like {@link #withHandler}, but a caller with the permission for the whole cluster bypasses the handler. */
    static <A> AccessRule<A> withHandlerIfLimited(Permission permission, BiFunction<ClientScope, A, Object> handler) {
        return ifLimited(permission, calling(handler));
    }

    /** Like {@link #withHandlerIfLimited}, for a call without an argument. */
    static AccessRule<Object> withFilterIfLimited(Permission permission, Function<ClientScope, Object> handler) {
        return ifLimited(permission, (scope, _) -> handler.apply(scope));
    }

    /** Requires the permission for the client that the argument names. */
    static <A> AccessRule<A> forClient(Permission permission, Function<A, String> client) {
        return ifLimited(permission, (scope, call) -> call.on(scope.forClient(withArgument(call, client))));
    }

    /** For a call whose argument is the client's name. */
    static AccessRule<String> forClient(Permission permission) {
        return forClient(permission, Function.identity());
    }

    /** Requires the permission for the client of the backup that the argument names. */
    static <A> AccessRule<A> forBackup(Permission permission, Function<A, UUID> backup) {
        return ifLimited(permission, (scope, call) -> call.on(scope.forPiece(withArgument(call, backup))));
    }

    /** For a call whose argument is the backup's id. */
    static AccessRule<UUID> forBackup(Permission permission) {
        return forBackup(permission, Function.identity());
    }

    private static <A> AccessRule<A> calling(BiFunction<ClientScope, A, Object> handler) {
        return (scope, call) -> withArgument(call, (A argument) -> handler.apply(scope, argument));
    }

    private static <A> AccessRule<A> ifLimited(Permission permission, AccessRule<A> rule) {
        return anyScope(permission, (scope, call) -> (scope.isClusterWide() ? ANY_USER : rule).invoke(scope, call));
    }

    // CallPolicy pairs a rule only with a call of its type. Only an optional argument is null.
    @SuppressWarnings({"unchecked", "NullAway"})
    static <A, R> R withArgument(Apis.Call call, Function<A, R> function) {
        return function.apply((A) call.argument());
    }
}
