package io.holdfast.node.access;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.NodeApi;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Permission;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * Authorizes API calls; the only place where user permissions are checked. Administrators always pass, as do nodes, whose calls the
 * REST server restricts. {@link CallPolicies} has the rules for data owners and for everyone else. A call without a
 * {@link Caller} is refused. Thread-safe.
 */
public final class Authorizer {

    private Authorizer() {}

    /** Wraps a node's API so that each call is authorized for the current caller. */
    public static NodeApi wrap(NodeApi node, Supplier<ClusterState> clusterState, InstantSource clock) {
        return Apis.answering(call -> {
            Caller caller = Caller.current()
                    .orElseThrow(
                            () -> ApiException.forbidden("Refused " + call.route() + ": not authenticated", "Log in"));
            if (caller.isNode() || caller.rights().isAdministrator()) {
                return call.on(node);
            }
            if (caller.rights().isOwner()) {
                var rules = new OwnerAccessRules(caller, clusterState.get(), node, clock.instant());
                return CallPolicies.of(call).ownerAccess().apply(rules, call);
            }
            var scope = new ClientScope(caller, Permission.ADMINISTER, clusterState.get(), node, clock.instant());
            return CallPolicies.of(call).access().invoke(scope, call);
        });
    }
}
