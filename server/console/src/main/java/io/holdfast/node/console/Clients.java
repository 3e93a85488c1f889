package io.holdfast.node.console;

import io.holdfast.common.Memo;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.ClientResource;
import jakarta.inject.Singleton;

/** Reads each view of a client once, for as long as the node has it: addresses and rules take long to check. Thread-safe. */
@Singleton
public final class Clients {
    private final Memo<ResourceView, ClientResource> parsed = new Memo<>();

    /** What the resource of a client says. */
    public ClientResource read(ResourceView client) {
        return parsed.of(client, view -> ClientResource.of(view.toResource()));
    }
}
