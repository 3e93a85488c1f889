package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for the resource DB (the configuration), which is replicated to every node. */
public interface ResourceApi {
    /**
     * Resources, sorted by type and name.
     *
     * @param type a type's word, or null for all
     */
    @Route("GET /resources?type")
    @AllowNodes("forwards reads to the leader")
    List<ResourceView> resources(@Nullable String type);

    /** When each client was backed up last, and will be next; sorted by name. */
    @Route("GET /resources/clients")
    @AllowNodes("forwards reads to the leader")
    List<ClientView> clients();

    /**
     * Writes a resource: a new one, or a new version of the one with its id.
     *
     * @param resource its {@code version} is the one it replaces, or -1 for whichever
     * @return as stored, with its new version
     */
    @Route(value = "PUT /resources/{id}", idOf = "resource")
    @AllowNodes("saves the report of its own rehearsal")
    Saved<ResourceView> putResource(ResourceView resource);

    /** Deletes a resource. Refused while others reference it. Returns its id. */
    @Route(value = "DELETE /resources/{id}", idOf = "resource")
    Saved<UUID> deleteResource(UUID id);

    /** Previews the impact of changes, using the same rules as applying them. Changes nothing. */
    @Route(value = "POST /resources/forecast", patience = Route.Patience.LONG)
    ForecastView forecast(Requests.Changes changes);

    /**
     * Applies changes in order. If one would be refused, none is applied. If a node fails midway, a prefix is applied, and the
     * request can be repeated.
     *
     * @return what was written, as stored
     */
    @Route(value = "POST /resources/changes", patience = Route.Patience.LONG)
    Saved<List<ResourceView>> change(Requests.Changes changes);
}
