package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.Origin;
import io.micronaut.http.HttpRequest;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Shared code of the controllers: binds the caller, and checks required values. */
final class ControllerSupport {
    private ControllerSupport() {}

    /** Calls with the request's peer as the current caller. */
    static <T> T asCaller(HttpRequest<?> request, Supplier<T> call) {
        Caller caller = RestAuthFilter.caller(request);
        // A portal's reads always serve an open page.
        boolean isPageRead = caller.rights().isOwner() && caller.signed() == null;
        return ScopedValue.where(Caller.CURRENT, caller)
                .call(() -> origin(request).during(isPageRead ? () -> Glance.at(call) : call));
    }

    static Origin origin(HttpRequest<?> request) {
        return Origin.of(request.getRemoteAddress(), request.getHeaders().get(Origin.HEADER));
    }

    /**
     * Refuses a forwarded request, even if an operator signed it: the action is meant only for the node that the operator
     * chose.
     */
    static void requireNotForwarded(HttpRequest<?> request, String action) {
        Caller caller = RestAuthFilter.caller(request);
        if (caller.forwardedBy() != null) {
            throw new Forbidden(" " + action + " of " + caller + ": it is never forwarded.", "Ask this node itself.");
        }
    }

    /** Returns the operation id from the body, or else from the request's signature. */
    static @Nullable UUID operationId(HttpRequest<?> request, @Nullable UUID inBody) {
        Caller.Signed signed = RestAuthFilter.caller(request).signed();
        return inBody != null || signed == null ? inBody : signed.operation();
    }

    /** Returns a body field's value, or throws a usage error if the client left it out. */
    static <T> T requireField(String field, @Nullable T value) {
        return Optional.ofNullable(value)
                .orElseThrow(() -> ApiException.usage(
                        "The field '" + field + "' is missing in the request.",
                        "The API is described at /api/v1/openapi.yml."));
    }

    /** Parses an id from the URL, or throws a usage error that names its {@code kind}. */
    static UUID parseUuid(String kind, String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "'" + text + "' is not the id of a " + kind + ".",
                    "Expected a UUID.",
                    null,
                    null,
                    e);
        }
    }

    /** Returns the authenticated caller's name, which replaces any name in a request's body. */
    static String callerId(HttpRequest<?> request) {
        return RestAuthFilter.caller(request).id();
    }

    static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }
}
