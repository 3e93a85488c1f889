package io.holdfast.node.console;

import io.holdfast.node.api.Caller;
import io.holdfast.node.client.RestClient;
import io.holdfast.standard.Endpoint;
import java.nio.file.Path;

/** A signed-in user. Thread-safe. */
public interface ConsoleUser {
    /** Returns the name and rights from the user's certificate. */
    Caller caller();

    /** Returns the {@code context.json} of the user's operator folder, which is held in memory for the session. */
    Path contextFile();

    /**
     * Returns a client that presents the user's certificate and signs with the user's key. Its connections last for the
     * session.
     */
    RestClient restClient(Endpoint endpoint);

    /** The secret that each form of this session sends back; the same at every node. */
    String csrfToken();
}
