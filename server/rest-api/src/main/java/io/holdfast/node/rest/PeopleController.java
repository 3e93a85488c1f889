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

/** Users and API tokens. */
@Controller("/api/v1")
@ExecuteOn(TaskExecutors.BLOCKING)
class PeopleController {
    private final NodeApi api;

    PeopleController(NodeApi api) {
        this.api = api;
    }

    /** Lists users and tokens, or only the one of a name. */
    @Get("/accounts")
    @NodesToo("answers an operator with what the leader knows")
    PeopleApi.Accounts accounts(HttpRequest<?> request, @QueryValue @Nullable String name) {
        return Calls.as(request, () -> api.accounts(name));
    }

    /** Makes an account, or gives it another certificate or key. */
    @Post("/accounts")
    Saved<AccountView> putAccount(HttpRequest<?> request, @Body PeopleApi.AccountChange body) {
        return Calls.as(request, () -> api.putAccount(whole(body)));
    }

    /** Removes an account. */
    @Delete("/accounts/{id}")
    Saved<AccountView> deleteAccount(HttpRequest<?> request, String id) {
        return Calls.as(request, () -> api.deleteAccount(Calls.uuid("user or token", id)));
    }

    /** Seals the caller's own account anew. */
    @Post("/accounts/own")
    Saved<AccountView> changeOwnAccount(
            HttpRequest<?> request, @Body PeopleApi.AccountChange body) {
        return Calls.as(request, () -> api.changeOwnAccount(whole(body)));
    }

    /** Records ended sessions and used codes. */
    @Post("/accounts/used")
    @NodesToo(
            "tells of a log-out when the person's key is closed; it can name no session or code that it has not seen")
    Saved<UUID> useUp(HttpRequest<?> request, @Body PeopleApi.UsedUp body) {
        Calls.required("account", body.account());
        Calls.required("marks", body.marks());
        return Calls.as(request, () -> api.useUp(body));
    }

    private static PeopleApi.AccountChange whole(PeopleApi.AccountChange body) {
        Calls.required("id", body.id());
        Calls.required("name", body.name());
        Calls.required("replaces", body.replaces());
        Calls.required("fields", body.fields()).forEach(Calls::required);
        return body;
    }
}
