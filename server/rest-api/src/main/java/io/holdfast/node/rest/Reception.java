package io.holdfast.node.rest;

import io.holdfast.standard.Json;
import io.holdfast.transport.join.Knock;
import java.util.Optional;
import java.util.UUID;

/** What stands behind the {@link JoinDoor}. Calls may block, and throw {@code ApiException}. Thread-safe. */
public interface Reception {
    /** The script of an agent's invitation that is good now; whoever knows the id may fetch it, and the program. */
    Optional<String> script(UUID invitation);

    /**
     * Gives an invitation to the first who proves its token, and to the same one again.
     *
     * @param from his address, for the audit
     */
    Json claim(Knock knock, String from);

    /** Ends the invitation that this newcomer has taken. */
    Json done(Knock knock);
}
