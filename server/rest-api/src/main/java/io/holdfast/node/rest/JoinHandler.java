package io.holdfast.node.rest;

import io.holdfast.standard.Json;
import io.holdfast.transport.join.JoinRequest;
import java.util.Optional;
import java.util.UUID;

/** Handles the calls of the {@link JoinServer}. Calls may block, and throw {@code ApiException}. Thread-safe. */
public interface JoinHandler {
    /**
     * Returns the install script of a valid agent invitation. Anyone who knows the id may fetch the script and the agent
     * archive.
     */
    Optional<String> installScript(UUID invitation);

    /**
     * Assigns an invitation to the first client that proves its token. That client may retry.
     *
     * @param remoteAddress the client's address, for the audit log
     */
    Json claim(JoinRequest request, String remoteAddress);

    /** Closes the invitation that the caller has claimed. */
    Json completeJoin(JoinRequest request);
}
