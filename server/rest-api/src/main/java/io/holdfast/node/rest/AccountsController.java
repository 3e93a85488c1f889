package io.holdfast.node.rest;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.api.Saved;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The REST routes for users and API tokens. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class AccountsController {
    private final NodeApi api;

    AccountsController(NodeApi api) {
        this.api = api;
    }

    /** Lists users and tokens, or only the one with the given name. */
    @Get("/accounts")
    @AllowNodes("forwards reads to the leader")
    PeopleApi.Accounts accounts(HttpRequest<?> request, @QueryValue @Nullable String name) {
        return ControllerSupport.asCaller(request, () -> api.accounts(name));
    }

    /** Creates an account, or replaces its certificate or key. */
    @Post("/accounts")
    Saved<AccountView> putAccount(HttpRequest<?> request, @Body PeopleApi.AccountChange body) {
        return ControllerSupport.asCaller(request, () -> api.putAccount(requireComplete(body)));
    }

    /** Removes an account. */
    @Delete("/accounts/{id}")
    Saved<AccountView> deleteAccount(HttpRequest<?> request, String id) {
        return ControllerSupport.asCaller(
                request, () -> api.deleteAccount(ControllerSupport.parseUuid("user or token", id)));
    }

    /** Re-encrypts the caller's own account. */
    @Post("/accounts/own")
    Saved<AccountView> changeOwnAccount(HttpRequest<?> request, @Body PeopleApi.AccountChange body) {
        return ControllerSupport.asCaller(request, () -> api.changeOwnAccount(requireComplete(body)));
    }

    /** Records ended sessions and used codes. */
    @Post("/accounts/used")
    @AllowNodes("reports sign-outs without the user's key; it can only name sessions and codes that it has seen")
    Saved<UUID> useUp(HttpRequest<?> request, @Body PeopleApi.UsedUp body) {
        ControllerSupport.requireField("account", body.account());
        ControllerSupport.requireField("marks", body.marks());
        return ControllerSupport.asCaller(request, () -> api.useUp(body));
    }

    private static PeopleApi.AccountChange requireComplete(PeopleApi.AccountChange body) {
        ControllerSupport.requireField("id", body.id());
        ControllerSupport.requireField("name", body.name());
        ControllerSupport.requireField("replaces", body.replaces());
        ControllerSupport.requireField("fields", body.fields()).forEach(ControllerSupport::requireField);
        return body;
    }
}
