package io.holdfast.node.rest;

import io.holdfast.standard.Json;
import io.holdfast.transport.join.JoinRequest;
import java.util.Optional;
import java.util.UUID;

/** Handles the calls of the {@link JoinServer}. Calls may block, and throw {@code ApiException}. Thread-safe. */
public interface JoinHandler {
    /** The script of an agent's invitation that is good now; whoever knows the id may fetch it, and the program. */
    Optional<String> script(UUID invitation);

    /**
     * Assigns an invitation to the first client that proves its token. That client may retry.
     *
     * @param from the client's address, for the audit log
     */
    Json claim(JoinRequest request, String from);

    /** Ends the invitation that this newcomer has taken. */
    Json done(JoinRequest request);
}
