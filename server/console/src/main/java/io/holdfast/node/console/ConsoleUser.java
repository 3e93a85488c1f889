package io.holdfast.node.console;

import io.holdfast.node.api.Caller;
import io.holdfast.node.client.RestClient;
import io.holdfast.standard.Endpoint;
import java.nio.file.Path;

/** A signed-in user. Thread-safe. */
public interface ConsoleUser {
    /** Name and rights, as the person's certificate has them. */
    Caller caller();

    /** The {@code context.json} of the person's operator folder, which is in memory while the session lasts. */
    Path context();

    /** Asks a node with the person's certificate, and signs with the person's key. Its connections last as long as the session. */
    RestClient client(Endpoint rest);

    /** The secret that each form of this session sends back; the same at every node. */
    String csrf();
}
