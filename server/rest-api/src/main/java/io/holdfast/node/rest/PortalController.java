package io.holdfast.node.rest;

import io.holdfast.node.api.FeedApi;
import io.holdfast.node.api.PortalApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import io.swagger.v3.oas.annotations.Hidden;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The REST routes for portal sign-in and the job feed. {@link RestAuthFilter} admits only portals, so they are not in the API description. */
@Controller("/api/v1/portal")
@ExecuteOn(TaskExecutors.BLOCKING)
@Hidden
class PortalController {

    private final PortalSessionResolver sessionResolver;

    PortalController(PortalSessionResolver portals) {
        this.sessionResolver = portals;
    }

    private <T> T callPortalApi(HttpRequest<?> request, Function<PortalApi, T> call) {
        return ControllerSupport.origin(request)
                .during(() -> call.apply(sessionResolver.portalApi(RestAuthFilter.session(request))));
    }

    @Get("/node")
    PortalApi.Greeting greet(HttpRequest<?> request) {
        return callPortalApi(request, PortalApi::greet);
    }

    @Post("/password")
    PortalApi.Entry password(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.password(typed));
    }

    @Post("/code")
    PortalApi.Entry code(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.code(typed));
    }

    @Post("/link")
    PortalApi.Invited invited(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.invited(typed));
    }

    @Post("/first")
    PortalApi.Entry choose(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.choose(typed));
    }

    @Post("/sso")
    PortalApi.Departure leave(HttpRequest<?> request, @Body PortalApi.Trip trip) {
        return callPortalApi(request, desk -> desk.leave(trip));
    }

    @Post("/sso/back")
    PortalApi.Arrival arrive(HttpRequest<?> request, @Body PortalApi.Trip trip) {
        return callPortalApi(request, desk -> desk.arrive(trip));
    }

    @Get("/feed/systems")
    FeedApi.Roster roster(HttpRequest<?> request) {
        return callPortalApi(request, PortalApi::roster);
    }

    @Get("/feed/runs")
    FeedApi.Page runs(
            HttpRequest<?> request, @QueryValue(defaultValue = "") String cursor, @QueryValue @Nullable Long system) {
        return callPortalApi(request, desk -> desk.runs(new FeedApi.Ask(cursor, system)));
    }

    @Get("/self")
    PortalApi.Self self(HttpRequest<?> request) {
        return callPortalApi(request, PortalApi::self);
    }

    @Post("/self/out")
    PortalApi.Self signOut(HttpRequest<?> request) {
        return callPortalApi(request, PortalApi::signOut);
    }

    @Post("/self/password")
    PortalApi.Entry changePassword(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.changePassword(typed));
    }

    @Post("/self/draft")
    PortalApi.Draft draft(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.draft(typed));
    }

    @Post("/self/factor")
    PortalApi.Entry addFactor(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.addFactor(typed));
    }

    @Post("/self/factor/off")
    PortalApi.Entry removeFactor(HttpRequest<?> request, @Body PortalApi.Typed typed) {
        return callPortalApi(request, desk -> desk.removeFactor(typed));
    }
}
