package io.holdfast.node.console;

import io.holdfast.common.WeakMemoizer;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.ClientResource;
import jakarta.inject.Singleton;

/** Caches each parsed client while the node has its view, since addresses and rules are slow to check. Thread-safe. */
@Singleton
public final class ParsedClientCache {
    private final WeakMemoizer<ResourceView, ClientResource> parsed = new WeakMemoizer<>();

    public ClientResource parse(ResourceView client) {
        return parsed.get(client, view -> ClientResource.of(view.toResource()));
    }
}
