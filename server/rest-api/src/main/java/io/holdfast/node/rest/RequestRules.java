package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.Resource;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The rules for request bodies that their declarations cannot express. Pure. */
final class RequestRules {
    private RequestRules() {}

    /** Refuses the body, or returns it as the service is to get it. */
    static Object apply(Object body, Caller caller) {
        switch (body) {
            // Even a signed failover is meant only for the node that the operator chose.
            case Requests.Failover _
            when caller.forwardedBy() != null ->
                throw new Forbidden(" a failover of " + caller + ": it is never forwarded.", "Ask this node itself.");
            case ResourceView resource
            when caller.isNode() && !isRehearsalReportOf(caller.id(), resource) ->
                throw new Forbidden(
                        " %s %s of node %s: on its own behalf it keeps the reports of its rehearsals alone."
                                .formatted(resource.type(), resource.name(), caller.id()),
                        "Let an operator sign it.");
            case OwnerApi.Judgement judgement ->
                requireField("test.job", judgement.test().job());
            case PeopleApi.AccountChange change -> change.fields().forEach(RequestRules::requireField);
            default -> {}
        }
        Caller.Signed signed = caller.signed();
        return signed == null ? body : withOperation(body, signed.operation());
    }

    /** Returns a body field's value, or throws a usage error if the client left it out. */
    static Object requireField(String field, @Nullable Object value) {
        if (value == null) {
            throw ApiException.usage(
                    "The field '" + field + "' is missing in the request.",
                    "The API is described at /api/v1/openapi.yml.");
        }
        return value;
    }

    /** A change of site without an operation id gets that of its signature, so that repeating it has no effect. */
    private static Object withOperation(Object body, UUID signed) {
        return switch (body) {
            case Requests.Failover it
            when it.operation() == null -> new Requests.Failover(it.force(), it.operator(), it.reason(), signed);
            case Requests.Switchover it
            when it.operation() == null ->
                new Requests.Switchover(
                        it.to(), it.operator(), it.reason(), signed, it.drainSeconds(), it.barrierSeconds());
            default -> body;
        };
    }

    private static boolean isRehearsalReportOf(String node, ResourceView resource) {
        return resource.type().equals(Resource.Type.REHEARSAL.word())
                && resource.name().endsWith(" " + node);
    }
}
