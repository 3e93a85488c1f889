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
    @AllowNodes("answers an operator with what the leader knows")
    PeopleApi.Accounts accounts(HttpRequest<?> request, @QueryValue @Nullable String name) {
        return ControllerSupport.as(request, () -> api.accounts(name));
    }

    /** Creates an account, or replaces its certificate or key. */
    @Post("/accounts")
    Saved<AccountView> putAccount(HttpRequest<?> request, @Body PeopleApi.AccountChange body) {
        return ControllerSupport.as(request, () -> api.putAccount(whole(body)));
    }

    /** Removes an account. */
    @Delete("/accounts/{id}")
    Saved<AccountView> deleteAccount(HttpRequest<?> request, String id) {
        return ControllerSupport.as(
                request, () -> api.deleteAccount(ControllerSupport.uuid("user or token", id)));
    }

    /** Re-encrypts the caller's own account. */
    @Post("/accounts/own")
    Saved<AccountView> changeOwnAccount(
            HttpRequest<?> request, @Body PeopleApi.AccountChange body) {
        return ControllerSupport.as(request, () -> api.changeOwnAccount(whole(body)));
    }

    /** Records ended sessions and used codes. */
    @Post("/accounts/used")
    @AllowNodes(
            "tells of a log-out when the person's key is closed; it can name no session or code that it has not seen")
    Saved<UUID> useUp(HttpRequest<?> request, @Body PeopleApi.UsedUp body) {
        ControllerSupport.required("account", body.account());
        ControllerSupport.required("marks", body.marks());
        return ControllerSupport.as(request, () -> api.useUp(body));
    }

    private static PeopleApi.AccountChange whole(PeopleApi.AccountChange body) {
        ControllerSupport.required("id", body.id());
        ControllerSupport.required("name", body.name());
        ControllerSupport.required("replaces", body.replaces());
        ControllerSupport.required("fields", body.fields()).forEach(ControllerSupport::required);
        return body;
    }
}
