package io.holdfast.node.rest;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.http.annotation.Status;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The REST routes for backup and restore jobs. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class JobsController {
    private final NodeApi api;

    JobsController(NodeApi api) {
        this.api = api;
    }

    /** Starts a backup; 202 with its job. */
    @AllowNodes("forwards a scheduled backup after the leader has changed")
    @AllowOwners
    @Post("/backups")
    @Status(HttpStatus.ACCEPTED)
    JobView backup(HttpRequest<?> request, @Body Requests.Backup body) {
        ControllerSupport.requireField("client", body.client());
        ControllerSupport.requireField("level", body.level());
        return ControllerSupport.asCaller(request, () -> api.startBackup(body));
    }

    /** Starts a restore; 202 with its job. */
    @AllowOwners
    @Post("/restores")
    @Status(HttpStatus.ACCEPTED)
    JobView restore(HttpRequest<?> request, @Body Requests.Restore body) {
        ControllerSupport.requireField("piece", body.piece());
        ControllerSupport.requireField("targetClient", body.targetClient());
        ControllerSupport.requireField("targetPath", body.targetPath());
        return ControllerSupport.asCaller(request, () -> api.startRestore(body));
    }

    /** Jobs, newest first, without their logs. */
    @AllowNodes("forwards reads to the leader")
    @Get("/jobs")
    List<JobView> list(
            HttpRequest<?> request,
            @QueryValue @Nullable String client,
            @QueryValue JobView.@Nullable State state,
            @QueryValue(defaultValue = "100") int limit) {
        return ControllerSupport.asCaller(request, () -> api.jobs(new Requests.JobFilter(client, state, limit)));
    }

    /** One job with its log. */
    @AllowNodes("collects a job's details from the leader and the other nodes")
    @AllowOwners
    @Get("/jobs/{id}")
    JobView one(HttpRequest<?> request, String id) {
        UUID job = ControllerSupport.parseUuid("job", id);
        return ControllerSupport.asCaller(request, () -> api.job(job));
    }

    /** Asks a running job to stop. */
    @AllowOwners
    @Post("/jobs/{id}/cancel")
    JobView cancel(HttpRequest<?> request, String id) {
        UUID job = ControllerSupport.parseUuid("job", id);
        return ControllerSupport.asCaller(request, () -> api.cancelJob(job));
    }
}
