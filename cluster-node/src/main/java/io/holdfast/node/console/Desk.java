package io.holdfast.node.console;

import io.holdfast.agent.tls.TlsMaterial;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.Route;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.rest.TlsIdentity;
import io.micronaut.views.jte.HtmlJteViewsRenderer;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;

/** What all visits share. Thread-safe. */
@Singleton
record Desk(
        Place place,
        NodeApi node,
        Recent recent,
        InstantSource clock,
        HtmlJteViewsRenderer<Map<String, Object>> views) {

    /**
     * The node, asked by a person. What only reads is called in this process. All else is signed with the person's key, and
     * takes the very way of the {@code holdfast} command: the node's REST API.
     *
     * @param from the browser's address
     */
    NodeApi as(Person person, Origin from) {
        return Apis.answering(call ->
                from.during(() ->
                        ScopedValue.where(Caller.CURRENT, person.caller())
                                .call(() -> send(person, call))));
    }

    private Object send(Person person, Apis.Call call) {
        if (Objects.requireNonNull(call.method().getAnnotation(Route.class))
                .value()
                .startsWith("GET ")) {
            return Glance.at(() -> call.on(node));
        }
        try {
            TlsMaterial tls = TlsMaterial.load(OperatorContext.read(person.context()).identity());
            try (HttpClient pool = TlsIdentity.pool(tls)) {
                return call.on(RestClient.of(pool, new TlsIdentity(tls), place.rest()).api());
            }
        } catch (IOException e) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Your key cannot be used: " + e.getMessage(),
                    "Sign in again.");
        }
    }
}
