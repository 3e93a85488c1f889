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

/** All catalogs as one. */
@Controller("/api/v1/catalogs")
@ExecuteOn(TaskExecutors.BLOCKING)
class CatalogsController {
    private final NodeApi api;

    CatalogsController(NodeApi api) {
        this.api = api;
    }

    /** Data pieces of all catalogs, newest first, and which catalogs are silent. */
    @AllowNodes("shows an operator what the leader knows")
    @AllowOwners
    @Get("/pieces")
    CatalogApi.PieceList pieces(
            HttpRequest<?> request,
            @QueryValue @Nullable String client,
            @QueryValue(defaultValue = "100") int limit,
            @QueryValue @Nullable Long until) {
        return ControllerSupport.as(
                request,
                () -> api.listPieces(new Requests.PieceFilter(client, limit, true, until)));
    }
}
