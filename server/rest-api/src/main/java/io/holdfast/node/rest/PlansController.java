package io.holdfast.node.rest;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.UUID;

/** The REST routes for recovery plans and warm stand-ins. */
@Controller("/api/v1/plans")
@ExecuteOn(TaskExecutors.BLOCKING)
class PlansController {
    private final NodeApi api;

    PlansController(NodeApi api) {
        this.api = api;
    }

    /** Lists the plans with their readiness. */
    @AllowNodes("forwards reads to the leader")
    @Get
    List<PlanApi.PlanReadiness> plans(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::plans);
    }

    /** Starts a run, a dry run or a test of a plan. */
    @Post("/runs")
    PlanRun start(HttpRequest<?> request, @Body PlanApi.PlanStart body) {
        ControllerSupport.requireField("id", body.id());
        ControllerSupport.requireField("plan", body.plan());
        return ControllerSupport.asCaller(request, () -> api.startPlan(body));
    }

    /** Lists runs and tests, newest first. */
    @AllowNodes("forwards reads to the leader")
    @Get("/runs")
    List<PlanRun> runs(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::planRuns);
    }

    /** Returns one run or test. */
    @AllowNodes("forwards reads to the leader")
    @Get("/runs/{id}")
    PlanRun run(HttpRequest<?> request, String id) {
        UUID run = ControllerSupport.parseUuid("run", id);
        return ControllerSupport.asCaller(request, () -> api.planRun(run));
    }

    /** Returns the screens of a test's guests. */
    @AllowNodes("forwards reads to the leader")
    @Get("/runs/{id}/screens")
    List<PlanApi.GuestScreen> screens(HttpRequest<?> request, String id) {
        UUID run = ControllerSupport.parseUuid("run", id);
        return ControllerSupport.asCaller(request, () -> api.planScreens(run));
    }

    /** Retries, skips or cancels. */
    @Post("/control")
    PlanRun control(HttpRequest<?> request, @Body PlanApi.PlanControl body) {
        ControllerSupport.requireField("run", body.run());
        ControllerSupport.requireField("action", body.action());
        return ControllerSupport.asCaller(request, () -> api.controlPlan(body));
    }

    /** Updates a client's warm stand-in now. */
    @Post("/warm")
    PlanApi.WarmJobs warm(HttpRequest<?> request, @Body PlanApi.WarmRequest body) {
        ControllerSupport.requireField("client", body.client());
        return ControllerSupport.asCaller(request, () -> api.warm(body));
    }
}
