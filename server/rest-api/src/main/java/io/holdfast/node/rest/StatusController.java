package io.holdfast.node.rest;

import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.MetricsView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.StatusView;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import io.swagger.v3.oas.annotations.Hidden;
import java.io.IOException;

/** The REST routes for cluster and node status, identifier resolution, and the API description. */
@Controller
@ExecuteOn(TaskExecutors.BLOCKING)
class StatusController {

    private final NodeApi api;

    StatusController(NodeApi api) {
        this.api = api;
    }

    /** Returns the cluster's status as this node sees it. */
    @AllowNodes("asks the leader what needs attention")
    @Get("/api/v1/status")
    StatusView status(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::status);
    }

    /** Returns this node's health: 200 when UP, 503 when DOWN. */
    @AllowNodes("monitoring may use the node's certificate")
    @Get(uris = {"/health", "/api/v1/health"})
    HttpResponse<HealthView> health(HttpRequest<?> request) {
        HealthView health = ControllerSupport.asCaller(request, api::health);
        return HttpResponse.<HealthView>status(
                        health.status().equals("UP") ? HttpStatus.OK : HttpStatus.SERVICE_UNAVAILABLE)
                .body(health);
    }

    /** Returns this node's metrics in the Prometheus text format. */
    @AllowNodes("monitoring may use the node's certificate")
    @Get("/metrics")
    @Produces(PrometheusFormat.CONTENT_TYPE)
    String metrics(HttpRequest<?> request) {
        return PrometheusFormat.format(ControllerSupport.asCaller(request, api::metrics));
    }

    /** Returns this node's metrics as JSON. */
    @AllowNodes("monitoring may use the node's certificate")
    @Get("/api/v1/metrics")
    MetricsView metricsView(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::metrics);
    }

    /** Resolves an identifier for the active site. */
    @Get("/api/v1/resolve")
    IdentifierView resolve(HttpRequest<?> request, @QueryValue String identifier) {
        return ControllerSupport.asCaller(request, () -> api.resolve(identifier));
    }

    /** Returns the OpenAPI document. */
    @Get("/api/v1/openapi.yml")
    @Produces(MediaType.APPLICATION_YAML)
    @Hidden
    String openapi() throws IOException {
        return OpenApiDocument.yaml();
    }
}
