package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.Identity;
import java.util.Optional;

/** Resolves the users on whose behalf portals call. Thread-safe; blocks. */
public interface PortalSessionResolver {
    /** The resolver of a node that serves no portal. */
    PortalSessionResolver NONE = new PortalSessionResolver() {
        @Override
        public Optional<Identity> findOwner(String session) {
            return Optional.empty();
        }

        @Override
        public PortalApi portalApi(String session) {
            throw ApiException.unavailable("This node serves no portal", "Ask a node of local or DR");
        }
    };

    /** Returns the identity and key of the data owner of a valid session; otherwise empty. */
    Optional<Identity> findOwner(String session);

    /** Returns the API through which owners sign in and out. The session may be empty. */
    PortalApi portalApi(String session);

    /** Returns the error for a call that lacks a required owner session. */
    static ApiException noSessionError() {
        return ApiException.forbidden(
                "Refused: no data owner is signed in, and a portal itself may do nothing", "Sign in again");
    }
}
