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

/** The REST routes for two-person approval. */
@Controller("/api/v1/approvals")
@ExecuteOn(TaskExecutors.BLOCKING)
class ApprovalsController {
    private final NodeApi api;

    ApprovalsController(NodeApi api) {
        this.api = api;
    }

    /** Returns whether two-person approval is enabled, the approvers, and the requests. */
    @Get
    ApprovalApi.Approvals approvals(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::approvals);
    }

    /** Approves a request. The last approval executes it. */
    @Post("/approve")
    Saved<ApprovalApi.Request> approve(HttpRequest<?> request, @Body ApprovalApi.Verdict body) {
        ControllerSupport.requireField("request", body.request());
        return ControllerSupport.asCaller(request, () -> api.approve(body));
    }

    /** Rejects a request. */
    @Post("/reject")
    Saved<ApprovalApi.Request> reject(HttpRequest<?> request, @Body ApprovalApi.Verdict body) {
        ControllerSupport.requireField("request", body.request());
        return ControllerSupport.asCaller(request, () -> api.reject(body));
    }

    /** Requests enabling or disabling two-person approval. */
    @Post("/switch")
    Saved<ApprovalApi.Request> switchFourEyes(HttpRequest<?> request, @Body ApprovalApi.Switch body) {
        return ControllerSupport.asCaller(request, () -> api.switchFourEyes(body));
    }

    /** Requests adding the caller to the approvers. */
    @Post("/join")
    Saved<ApprovalApi.Request> joinFourEyes(HttpRequest<?> request, @Body ApprovalApi.Join body) {
        return ControllerSupport.asCaller(request, () -> api.joinFourEyes(body));
    }
}
