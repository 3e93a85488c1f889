package io.holdfast.node.rest;

import io.holdfast.node.api.MethodApi;
import io.holdfast.node.api.NodeApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The REST routes for this node's method packages, and for pushing them to its site's agents. */
@Controller("/api/v1/methods")
@ExecuteOn(TaskExecutors.BLOCKING)
class MethodsController {
    private final NodeApi api;

    MethodsController(NodeApi api) {
        this.api = api;
    }

    /** The packages that this node has, and which version of a method it has seen at each agent. */
    @Get
    MethodApi.Repository methods(HttpRequest<?> request, @QueryValue @Nullable String name) {
        return ControllerSupport.asCaller(request, () -> api.methods(name));
    }

    /** Downloads a part of a package. */
    @AllowNodes("fetches the packages that it lacks")
    @Get("/packages/{sha256}")
    MethodApi.Part packagePart(HttpRequest<?> request, String sha256, @QueryValue(defaultValue = "0") long offset) {
        return ControllerSupport.asCaller(request, () -> api.packagePart(new MethodApi.PartAt(sha256, offset)));
    }

    /** Uploads the next part of a package. */
    @Post("/packages")
    MethodApi.Received uploadPackage(HttpRequest<?> request, @Body MethodApi.Part body) {
        ControllerSupport.requireField("sha256", body.sha256());
        ControllerSupport.requireField("content", body.content());
        return ControllerSupport.asCaller(request, () -> api.uploadPackage(body));
    }

    /** Asks a client's agent at this node's site for its methods, and pushes what it lacks. */
    @Post("/pushes")
    List<MethodApi.Check> pushMethods(HttpRequest<?> request, @Body MethodApi.Push body) {
        ControllerSupport.requireField("client", body.client());
        return ControllerSupport.asCaller(request, () -> api.pushMethods(body));
    }
}
