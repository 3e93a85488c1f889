package io.holdfast.node.rest;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.UndoApi;
import io.micronaut.core.annotation.Nullable;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;

/** The REST routes that take restores back. */
@Controller("/api/v1/undo")
@ExecuteOn(TaskExecutors.BLOCKING)
class UndoController {
    private final NodeApi api;

    UndoController(NodeApi api) {
        this.api = api;
    }

    /** Lists the undo copies, or those of one restore or run. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get
    List<UndoApi.Undoable> list(HttpRequest<?> request, @QueryValue @Nullable String id) {
        return ControllerSupport.asCaller(request, () -> api.undoables(id));
    }

    /** Takes back a restore or a plan's run. */
    @AllowOwners
    @Post
    UndoApi.UndoJobs start(HttpRequest<?> request, @Body UndoApi.UndoStart body) {
        ControllerSupport.requireField("id", body.id());
        return ControllerSupport.asCaller(request, () -> api.startUndo(body));
    }
}
