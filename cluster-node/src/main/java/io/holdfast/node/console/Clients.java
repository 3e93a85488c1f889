package io.holdfast.node.console;

import io.holdfast.agent.Memo;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.ClientResource;

/** Reads each view of a client once, for as long as the node has it: addresses and rules take long to check. Thread-safe. */
public final class Clients {
    private static final Memo<ResourceView, ClientResource> READ = new Memo<>();

    private Clients() {}

    /** What the resource of a client says. */
    public static ClientResource read(ResourceView client) {
        return READ.of(client, view -> ClientResource.of(view.toResource()));
    }
}
