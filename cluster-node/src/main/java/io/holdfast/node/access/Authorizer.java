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
 * Authorizes API calls: the one place where a person's rights are checked. Administrators pass, and nodes, which the REST server has let
 * in for their few calls; for data owners the {@link OwnerAccessRules} decide, and for everybody else the {@link AccessRules}. A call
 * without a {@link Caller} is refused. Thread-safe.
 */
public final class Authorizer {
    private static final AccessRules RULES = new AccessRules();

    private Authorizer() {}

    /** A node, as far as the current caller may use it. */
    public static NodeApi before(NodeApi node, Supplier<ClusterState> record, InstantSource clock) {
        return Apis.answering(call -> {
            Caller caller =
                    Caller.current()
                            .orElseThrow(() ->
                                    ApiException.forbidden(
                                            "Refused " + call.route() + ": not authenticated",
                                            "Log in"));
            if (caller.isNode() || caller.rights().isAdministrator()) {
                return call.on(node);
            }
            if (caller.rights().isOwner()) {
                return new OwnerAccessRules(caller, record.get(), node, clock.instant())
                        .answer(call);
            }
            return RULES.answer(
                    call,
                    new ClientScope(
                            caller, Permission.ADMINISTER, record.get(), node, clock.instant()));
        });
    }
}
