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

/** Data owners, their restore tests and verdicts. */
@Controller("/api/v1/owners")
@ExecuteOn(TaskExecutors.BLOCKING)
class OwnersController {
    private final NodeApi api;

    OwnersController(NodeApi api) {
        this.api = api;
    }

    /** The clients with their owners, and whether these have certified them. */
    @OwnersToo
    @Get("/systems")
    List<OwnerApi.Owned> systems(HttpRequest<?> request) {
        return Calls.as(request, api::systems);
    }

    /** The verdicts on a client's restore tests, with their signatures. */
    @OwnersToo
    @Get("/verdicts")
    List<OwnerApi.Verdict> verdicts(HttpRequest<?> request, @QueryValue String client) {
        return Calls.as(request, () -> api.verdicts(client));
    }

    /** What a restore test has shown. */
    @OwnersToo
    @Get("/tests/{id}")
    OwnerApi.RestoreTest restoreTest(HttpRequest<?> request, String id) {
        UUID job = Calls.uuid("job", id);
        return Calls.as(request, () -> api.restoreTest(job));
    }

    /** Keeps what an owner says of a restore test. */
    @OwnersToo
    @Post("/verdicts")
    Saved<OwnerApi.Verdict> judge(HttpRequest<?> request, @Body OwnerApi.Judgement body) {
        Calls.required("test.job", Calls.required("test", body.test()).job());
        Calls.required("comment", body.comment());
        return Calls.as(request, () -> api.judge(body));
    }

    /** What the owners of a client and the backup team have written to each other. */
    @OwnersToo
    @Get("/messages")
    List<OwnerApi.Message> messages(HttpRequest<?> request, @QueryValue String client) {
        return Calls.as(request, () -> api.messages(client));
    }

    /** Adds a message to these. */
    @OwnersToo
    @Post("/messages")
    Saved<OwnerApi.Message> write(HttpRequest<?> request, @Body OwnerApi.Writing body) {
        Calls.required("client", body.client());
        Calls.required("text", body.text());
        return Calls.as(request, () -> api.writeMessage(body));
    }

    /** Keeps an owner's answer to hand-overs. */
    @OwnersToo
    @Post("/handovers")
    Saved<List<UUID>> acknowledge(HttpRequest<?> request, @Body OwnerApi.Acknowledgement body) {
        Calls.required("ids", body.ids());
        return Calls.as(request, () -> api.acknowledge(body));
    }

    /** What the data owner who asks has chosen. */
    @OwnersToo
    @Get("/settings")
    OwnerApi.Chosen settings(HttpRequest<?> request) {
        return Calls.as(request, api::settings);
    }

    /** Changes that. */
    @OwnersToo
    @Post("/settings")
    Saved<OwnerApi.Chosen> change(HttpRequest<?> request, @Body OwnerApi.Settings body) {
        Calls.required("tell", body.tell());
        Calls.required("to", body.to());
        Calls.required("dates", body.dates());
        return Calls.as(request, () -> api.changeSettings(body));
    }
}
