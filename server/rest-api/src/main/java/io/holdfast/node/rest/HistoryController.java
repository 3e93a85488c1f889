package io.holdfast.node.rest;

import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.StoreForecast;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The REST routes for backup history. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class HistoryController {
    private final NodeApi api;

    HistoryController(NodeApi api) {
        this.api = api;
    }

    /** Returns each client's status and daily backup outcomes. */
    @AllowOwners
    @Get("/history")
    HistoryView history(
            HttpRequest<?> request, @QueryValue @Nullable String client, @QueryValue(defaultValue = "28") int days) {
        return ControllerSupport.asCaller(request, () -> api.history(new HistoryApi.Period(client, days)));
    }

    /** Forecasts when each store of both sites will be full. */
    @Get("/history/stores")
    List<StoreForecast> stores(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::storeForecasts);
    }

    /** Searches recent jobs, 50 at a time, with counts. */
    @Get("/history/jobs")
    JobSearchApi.Found jobs(
            HttpRequest<?> request,
            @QueryValue @Nullable String text,
            @QueryValue @Nullable String client,
            @QueryValue @Nullable String kind,
            @QueryValue @Nullable String outcome,
            @QueryValue(defaultValue = "0") long from,
            @QueryValue @Nullable Long until,
            @QueryValue(defaultValue = "0") int skip) {
        var search = new JobSearchApi.Search(text, client, kind, outcome, from, until, skip);
        return ControllerSupport.asCaller(request, () -> api.searchJobs(search));
    }

    /** Returns a job's progress over time. */
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    @Get("/jobs/{id}/course")
    JobSearchApi.Course course(HttpRequest<?> request, String id) {
        UUID job = ControllerSupport.parseUuid("job", id);
        return ControllerSupport.asCaller(request, () -> api.jobCourse(job));
    }
}
