package io.holdfast.node.rest;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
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
import java.util.UUID;

/** The REST routes for data owners, their restore tests and verdicts. */
@Controller("/api/v1/owners")
@ExecuteOn(TaskExecutors.BLOCKING)
class OwnersController {
    private final NodeApi api;

    OwnersController(NodeApi api) {
        this.api = api;
    }

    /** Lists the clients with their owners and certification status. */
    @AllowOwners
    @Get("/systems")
    List<OwnerApi.Owned> systems(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::systems);
    }

    /** The verdicts on a client's restore tests, with their signatures. */
    @AllowOwners
    @Get("/verdicts")
    List<OwnerApi.Verdict> verdicts(HttpRequest<?> request, @QueryValue String client) {
        return ControllerSupport.asCaller(request, () -> api.verdicts(client));
    }

    /** Returns the result of a restore test. */
    @AllowOwners
    @Get("/tests/{id}")
    OwnerApi.RestoreTest restoreTest(HttpRequest<?> request, String id) {
        UUID job = ControllerSupport.parseUuid("job", id);
        return ControllerSupport.asCaller(request, () -> api.restoreTest(job));
    }

    /** Stores an owner's verdict on a restore test. */
    @AllowOwners
    @Post("/verdicts")
    Saved<OwnerApi.Verdict> judge(HttpRequest<?> request, @Body OwnerApi.Judgement body) {
        ControllerSupport.requireField(
                "test.job", ControllerSupport.requireField("test", body.test()).job());
        ControllerSupport.requireField("comment", body.comment());
        return ControllerSupport.asCaller(request, () -> api.judge(body));
    }

    /** Lists the messages between a client's owners and the backup team. */
    @AllowOwners
    @Get("/messages")
    List<OwnerApi.Message> messages(HttpRequest<?> request, @QueryValue String client) {
        return ControllerSupport.asCaller(request, () -> api.messages(client));
    }

    /** Adds a message to a client's thread. */
    @AllowOwners
    @Post("/messages")
    Saved<OwnerApi.Message> write(HttpRequest<?> request, @Body OwnerApi.Writing body) {
        ControllerSupport.requireField("client", body.client());
        ControllerSupport.requireField("text", body.text());
        return ControllerSupport.asCaller(request, () -> api.writeMessage(body));
    }

    /** Records an owner's response to client handovers. */
    @AllowOwners
    @Post("/handovers")
    Saved<List<UUID>> acknowledge(HttpRequest<?> request, @Body OwnerApi.Acknowledgement body) {
        ControllerSupport.requireField("ids", body.ids());
        return ControllerSupport.asCaller(request, () -> api.acknowledge(body));
    }

    /** Returns the calling data owner's settings. */
    @AllowOwners
    @Get("/settings")
    OwnerApi.Chosen settings(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::settings);
    }

    /** Updates the calling data owner's settings. */
    @AllowOwners
    @Post("/settings")
    Saved<OwnerApi.Chosen> change(HttpRequest<?> request, @Body OwnerApi.Settings body) {
        ControllerSupport.requireField("tell", body.tell());
        ControllerSupport.requireField("to", body.to());
        ControllerSupport.requireField("dates", body.dates());
        return ControllerSupport.asCaller(request, () -> api.changeSettings(body));
    }
}
