package io.holdfast.node.rest;

import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import org.jspecify.annotations.Nullable;

/** The REST routes for files in backups. */
@Controller("/api/v1/files")
@ExecuteOn(TaskExecutors.BLOCKING)
class FilesController {
    private final NodeApi api;

    FilesController(NodeApi api) {
        this.api = api;
    }

    /** Finds paths that match a pattern, with their versions, through the clients' agents. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get
    FoundView find(
            HttpRequest<?> request,
            @QueryValue(defaultValue = "") String pattern,
            @QueryValue(defaultValue = "false") boolean exact,
            @QueryValue @Nullable String client,
            @QueryValue @Nullable Long at,
            @QueryValue(defaultValue = "50") int limit,
            @QueryValue @Nullable String scope,
            @QueryValue @Nullable String owner,
            @QueryValue(defaultValue = "false") boolean allOwners) {
        return ControllerSupport.asCaller(
                request,
                () -> api.find(new FindApi.Search(pattern, exact, client, at, limit, scope, owner, allOwners)));
    }
}
