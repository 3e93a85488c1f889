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
    HttpResponse<?> list(ConsoleRequest request) {
        return request.render(
                "approvals/list",
                new ApprovalQueuePage(request.api().approvals(), request.userName(), request.rights()));
    }

    @Get("/approvals/{id}")
    HttpResponse<?> showRequest(ConsoleRequest request, UUID id) {
        return request.render(
                "approvals/request", ApprovalRequestPage.of(request.api().approvals(), id, null));
    }

    @Post("/approvals/{id}/approve")
    HttpResponse<?> approve(ConsoleRequest request, UUID id) {
        return decide(request, id, verdict -> {
            if (!request.field("cluster")
                    .strip()
                    .equalsIgnoreCase(request.status().name())) {
                throw ApiException.usage(
                        "That is not the name of this cluster.",
                        "Type " + request.status().name() + " to approve.");
            }
            return request.api().approve(verdict);
        });
    }

    @Post("/approvals/{id}/reject")
    HttpResponse<?> reject(ConsoleRequest request, UUID id) {
        return decide(request, id, request.api()::reject);
    }

    private static HttpResponse<?> decide(
            ConsoleRequest request, UUID id, Function<ApprovalApi.Verdict, Saved<ApprovalApi.Request>> call) {
        try {
            return request.redirectWithToast(
                    "/approvals",
                    ApprovalRequestPage.toastMessage(call.apply(new ApprovalApi.Verdict(id, request.field("reason")))));
        } catch (ApiException e) {
            return request.render(
                            "approvals/request",
                            ApprovalRequestPage.of(request.api().approvals(), id, e))
                    .status(e.httpStatus());
        }
    }
}
