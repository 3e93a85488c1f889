package io.holdfast.node.rest;

import io.holdfast.node.api.DiagnosticsApi;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;

/** The REST route for a support bundle. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class DiagnosticsController {
    private final NodeApi api;

    DiagnosticsController(NodeApi api) {
        this.api = api;
    }

    /** Returns this node's versions, settings, recent log and thread dump. */
    @Get("/diagnostics")
    DiagnosticsApi.Diagnostics diagnostics(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::diagnostics);
    }
}
