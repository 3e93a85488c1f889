package io.holdfast.node.rest;

import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import org.jspecify.annotations.Nullable;

/** The REST routes for queries across all catalogs. */
@Controller("/api/v1/catalogs")
@ExecuteOn(TaskExecutors.BLOCKING)
class CatalogsController {
    private final NodeApi api;

    CatalogsController(NodeApi api) {
        this.api = api;
    }

    /** Lists the backups in all catalogs, newest first, and the catalogs that are unreachable. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get("/pieces")
    CatalogApi.PieceList pieces(
            HttpRequest<?> request,
            @QueryValue @Nullable String client,
            @QueryValue(defaultValue = "100") int limit,
            @QueryValue @Nullable Long until) {
        return ControllerSupport.asCaller(
                request, () -> api.listPieces(new Requests.PieceFilter(client, limit, true, until)));
    }
}
