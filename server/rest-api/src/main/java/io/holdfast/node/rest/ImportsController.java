package io.holdfast.node.rest;

import io.holdfast.node.api.ImportApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;

/** The REST routes that import other programs' backups. */
@Controller("/api/v1/imports")
@ExecuteOn(TaskExecutors.BLOCKING)
class ImportsController {
    private final NodeApi api;

    ImportsController(NodeApi api) {
        this.api = api;
    }

    /** Opens the job that imports one backup. */
    @Post
    ImportApi.ImportJob startImport(HttpRequest<?> request, @Body ImportApi.ImportRequest body) {
        return ControllerSupport.asCaller(request, () -> api.startImport(body));
    }

    /** Reports an import's progress or end. */
    @Post("/reports")
    JobView reportImport(HttpRequest<?> request, @Body ImportApi.ImportReport body) {
        return ControllerSupport.asCaller(request, () -> api.reportImport(body));
    }
}
