package io.holdfast.node.rest;

import io.holdfast.node.api.GroupRestoreApi.GroupPlan;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupStart;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.UUID;

/** The REST routes for restoring reference devices' settings to a group. */
@Controller("/api/v1/group-restores")
@ExecuteOn(TaskExecutors.BLOCKING)
class GroupRestoresController {
    private final NodeApi api;

    GroupRestoresController(NodeApi api) {
        this.api = api;
    }

    /** Prepares a group restore, without contacting any device. */
    @Post
    Saved<GroupRestore> prepare(HttpRequest<?> request, @Body GroupPlan body) {
        ControllerSupport.requireField("id", body.id());
        ControllerSupport.requireField("referenceGroup", body.referenceGroup());
        ControllerSupport.requireField("to", body.to());
        return ControllerSupport.asCaller(request, () -> api.prepareGroupRestore(body));
    }

    /** Starts a job that the caller has prepared. */
    @Post("/start")
    Saved<GroupRestore> start(HttpRequest<?> request, @Body GroupStart body) {
        ControllerSupport.requireField("id", body.id());
        return ControllerSupport.asCaller(request, () -> api.startGroupRestore(body));
    }

    /** Cancels a group restore. */
    @Post("/{id}/cancel")
    Saved<GroupRestore> cancel(HttpRequest<?> request, String id) {
        UUID job = ControllerSupport.parseUuid("group restore", id);
        return ControllerSupport.asCaller(request, () -> api.cancelGroupRestore(job));
    }

    /** Lists group restores, newest first, without their devices. */
    @Get
    List<GroupRestore> list(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::groupRestores);
    }

    /** Returns one group restore, with each device's result. */
    @Get("/{id}")
    GroupRestore one(HttpRequest<?> request, String id) {
        UUID job = ControllerSupport.parseUuid("group restore", id);
        return ControllerSupport.asCaller(request, () -> api.groupRestore(job));
    }
}
