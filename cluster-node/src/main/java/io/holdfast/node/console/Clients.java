package io.holdfast.node.console;

import com.google.common.collect.MapMaker;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.ClientResource;
import java.util.Map;

/** Reads each view of a client once, for as long as the node has it: addresses and rules take long to check. Thread-safe. */
public final class Clients {
    private static final Map<ResourceView, ClientResource> READ =
            new MapMaker().weakKeys().makeMap();

    private Clients() {}

    /** What the resource of a client says. */
    public static ClientResource read(ResourceView client) {
        return READ.computeIfAbsent(client, view -> ClientResource.of(view.toResource()));
    }
}
