package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.Identity;
import java.util.Optional;

/** Resolves the users on whose behalf portals call. Thread-safe; blocks. */
public interface PortalSessionResolver {
    /** Of a node that lets no owner in. */
    PortalSessionResolver NONE =
            new PortalSessionResolver() {
                @Override
                public Optional<Identity> owner(String session) {
                    return Optional.empty();
                }

                @Override
                public PortalApi desk(String session) {
                    throw new ApiException(
                            ApiException.Kind.UNAVAILABLE,
                            "This node serves no portal",
                            "Ask a node of local or DR");
                }
            };

    /** The data owner of a session that is good now, with that person's key; empty for anything else. */
    Optional<Identity> owner(String session);

    /** Where owners sign in and out. The session may be empty. */
    PortalApi desk(String session);

    /** The answer to a call that needs an owner's session, and has none. */
    static ApiException noSession() {
        return ApiException.forbidden(
                "Refused: no data owner is signed in, and a portal itself may do nothing",
                "Sign in again");
    }
}
