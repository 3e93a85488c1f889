package io.holdfast.node.rest;

import static io.holdfast.node.rest.ControllerSupport.asCaller;
import static io.holdfast.node.rest.ControllerSupport.requireField;

import io.holdfast.node.api.GuestApi.GoneGuests;
import io.holdfast.node.api.GuestApi.Guest;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;

/** The REST routes for the guests that backups have found. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class GuestsController {
    private final NodeApi api;

    GuestsController(NodeApi api) {
        this.api = api;
    }

    /** Lists the guests that a client's backups have found. */
    @AllowNodes("forwards reads to the leader")
    @Get("/guests")
    List<Guest> guests(HttpRequest<?> request, @QueryValue String client) {
        return asCaller(request, () -> api.guests(client));
    }

    /** Accepts that guests are gone, and keeps their last backups. */
    @Post("/guests/acknowledge")
    Saved<List<Guest>> acknowledge(HttpRequest<?> request, @Body GoneGuests body) {
        requireFields(body);
        return asCaller(request, () -> api.acknowledgeGuests(body));
    }

    /** Accepts that guests are gone, and lets retention expire their backups. */
    @Post("/guests/release")
    Saved<List<Guest>> release(HttpRequest<?> request, @Body GoneGuests body) {
        requireFields(body);
        return asCaller(request, () -> api.releaseGuests(body));
    }

    private static void requireFields(GoneGuests body) {
        requireField("client", body.client());
        requireField("guests", body.guests());
    }
}
