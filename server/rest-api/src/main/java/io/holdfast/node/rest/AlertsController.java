package io.holdfast.node.rest;

import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;

/** The REST routes for alerts. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class AlertsController {
    private final NodeApi api;

    AlertsController(NodeApi api) {
        this.api = api;
    }

    /** Sends a test alert from every node. */
    @Post("/alerts/tests")
    List<AlertApi.AlertTried> testAlert(HttpRequest<?> request, @Body AlertApi.AlertTrial body) {
        ControllerSupport.requireField("alert", body.alert());
        return ControllerSupport.asCaller(request, () -> api.testAlert(body));
    }
}
