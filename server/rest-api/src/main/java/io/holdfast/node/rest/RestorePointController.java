package io.holdfast.node.rest;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.RestorePointApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The REST route that chooses the data of a restore. */
@Controller("/api/v1/restore-point")
@ExecuteOn(TaskExecutors.BLOCKING)
class RestorePointController {
    private final NodeApi api;

    RestorePointController(NodeApi api) {
        this.api = api;
    }

    /** Says which backup a restore takes, and up to which moment it replays logs; or why there is none. */
    @AllowNodes("forwards reads to the leader")
    @Get
    RestorePointApi.Resolution resolve(
            HttpRequest<?> request,
            @QueryValue String client,
            @QueryValue(defaultValue = "") @Nullable String source,
            @QueryValue(defaultValue = "NEWEST") RestorePointApi.Aim aim,
            @QueryValue @Nullable Long micros,
            @QueryValue(defaultValue = "REFUSE") RestorePointApi.Unclean unclean,
            @QueryValue @Nullable String zone) {
        return ControllerSupport.asCaller(
                request,
                () -> api.restorePoint(
                        new RestorePointApi.Wish(client, Objects.toString(source, ""), aim, micros, unclean, zone)));
    }
}
