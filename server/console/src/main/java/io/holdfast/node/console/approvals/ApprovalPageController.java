package io.holdfast.node.console.approvals;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.util.UUID;
import java.util.function.Function;

/** Serves the list of approval requests and the page of each. */
@PageController
class ApprovalPageController {
    @Get("/approvals")
    HttpResponse<?> list(ConsoleRequest visit) {
        return visit.page(
                "approvals/list",
                new ApprovalQueuePage(visit.api().approvals(), visit.name(), visit.rights()));
    }

    @Get("/approvals/{id}")
    HttpResponse<?> request(ConsoleRequest visit, UUID id) {
        return visit.page(
                "approvals/request", ApprovalRequestPage.of(visit.api().approvals(), id, null));
    }

    @Post("/approvals/{id}/approve")
    HttpResponse<?> approve(ConsoleRequest visit, UUID id) {
        return decide(
                visit,
                id,
                verdict -> {
                    if (!visit.field("cluster").strip().equalsIgnoreCase(visit.status().name())) {
                        throw new ApiException(
                                ApiException.Kind.USAGE,
                                "That is not the name of this cluster.",
                                "Type " + visit.status().name() + " to approve.");
                    }
                    return visit.api().approve(verdict);
                });
    }

    @Post("/approvals/{id}/reject")
    HttpResponse<?> reject(ConsoleRequest visit, UUID id) {
        return decide(visit, id, visit.api()::reject);
    }

    private static HttpResponse<?> decide(
            ConsoleRequest visit,
            UUID id,
            Function<ApprovalApi.Verdict, Saved<ApprovalApi.Request>> call) {
        try {
            return visit.done(
                    "/approvals",
                    ApprovalRequestPage.toast(
                            call.apply(new ApprovalApi.Verdict(id, visit.field("reason")))));
        } catch (ApiException e) {
            return visit.page(
                            "approvals/request",
                            ApprovalRequestPage.of(visit.api().approvals(), id, e))
                    .status(e.httpStatus());
        }
    }
}
