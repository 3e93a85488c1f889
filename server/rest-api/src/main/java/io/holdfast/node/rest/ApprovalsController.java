package io.holdfast.node.rest;

import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;

/** Four eyes: what waits for a second person. */
@Controller("/api/v1/approvals")
@ExecuteOn(TaskExecutors.BLOCKING)
class ApprovalsController {
    private final NodeApi api;

    ApprovalsController(NodeApi api) {
        this.api = api;
    }

    /** Whether four eyes are on, who counts, and the requests. */
    @Get
    ApprovalApi.Approvals approvals(HttpRequest<?> request) {
        return ControllerSupport.as(request, api::approvals);
    }

    /** Signs for a request; the last signature carries it out. */
    @Post("/approve")
    Saved<ApprovalApi.Request> approve(HttpRequest<?> request, @Body ApprovalApi.Verdict body) {
        ControllerSupport.required("request", body.request());
        return ControllerSupport.as(request, () -> api.approve(body));
    }

    /** Ends a request. */
    @Post("/reject")
    Saved<ApprovalApi.Request> reject(HttpRequest<?> request, @Body ApprovalApi.Verdict body) {
        ControllerSupport.required("request", body.request());
        return ControllerSupport.as(request, () -> api.reject(body));
    }

    /** Asks to switch four eyes on or off. */
    @Post("/switch")
    Saved<ApprovalApi.Request> switchFourEyes(
            HttpRequest<?> request, @Body ApprovalApi.Switch body) {
        return ControllerSupport.as(request, () -> api.switchFourEyes(body));
    }

    /** Asks to be among those who count. */
    @Post("/join")
    Saved<ApprovalApi.Request> joinFourEyes(HttpRequest<?> request, @Body ApprovalApi.Join body) {
        return ControllerSupport.as(request, () -> api.joinFourEyes(body));
    }
}
