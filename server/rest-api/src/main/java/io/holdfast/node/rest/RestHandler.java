package io.holdfast.node.rest;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.MetricsView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PieceApi.FrameList;
import io.holdfast.node.api.RestRoute;
import io.micronaut.context.annotation.Executable;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Produces;
import io.micronaut.json.JsonSyntaxException;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.function.Supplier;

/** Answers an authenticated request by calling the method that declares its route. */
@Singleton
@ExecuteOn(TaskExecutors.BLOCKING)
class RestHandler {
    private final NodeApi api;
    private final PortalSessionResolver sessionResolver;
    private final ArgumentReader arguments;

    RestHandler(NodeApi api, PortalSessionResolver sessionResolver, ArgumentReader arguments) {
        this.api = api;
        this.sessionResolver = sessionResolver;
        this.arguments = arguments;
    }

    @Executable
    @Produces(MediaType.APPLICATION_JSON)
    HttpResponse<Object> json(HttpRequest<?> request) throws JsonSyntaxException {
        RestRoute route = RestRouter.routeOf(request).orElseThrow();
        Object result = call(route, request);
        if (result instanceof FrameList list
                && list.damage() == null
                && request.accept().contains(MediaType.APPLICATION_OCTET_STREAM_TYPE)) {
            return HttpResponse.<Object>ok(list.toBytes()).contentType(FrameList.BINARY);
        }
        HttpStatus status =
                result instanceof HealthView health && !health.status().equals("UP")
                        ? HttpStatus.SERVICE_UNAVAILABLE
                        : HttpStatus.valueOf(route.declaration().status());
        return HttpResponse.status(status).body(route.returnsText() ? List.of(result) : result);
    }

    @Executable
    @Produces(PrometheusFormat.CONTENT_TYPE)
    String prometheus(HttpRequest<?> request) throws JsonSyntaxException {
        return PrometheusFormat.format(
                (MetricsView) call(RestRouter.routeOf(request).orElseThrow(), request));
    }

    @Executable
    @Produces(MediaType.APPLICATION_YAML)
    String openApi(HttpRequest<?> request) {
        return OpenApiDocument.yaml();
    }

    private Object call(RestRoute route, HttpRequest<?> request) throws JsonSyntaxException {
        var call = new Apis.Call(route.method(), arguments.read(route, request));
        Origin origin = RestAuthFilter.origin(request);
        if (route.isForPortals()) {
            return origin.during(() -> call.on(sessionResolver.portalApi(RestAuthFilter.session(request))));
        }
        Caller caller = RestAuthFilter.caller(request);
        // A portal's reads always serve an open page.
        boolean isPageRead = caller.rights().isOwner() && caller.signed() == null;
        Supplier<Object> result = isPageRead ? () -> Glance.at(() -> call.on(api)) : () -> call.on(api);
        return ScopedValue.where(Caller.CURRENT, caller).call(() -> origin.during(result));
    }
}
