package io.holdfast.node.console;

import io.holdfast.agent.tls.TlsMaterial;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Route;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.rest.TlsIdentity;
import io.micronaut.views.jte.HtmlJteViewsRenderer;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.http.HttpClient;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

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
    NodeApi as(Person person, String from) {
        return (NodeApi)
                Proxy.newProxyInstance(
                        NodeApi.class.getClassLoader(),
                        new Class<?>[] {NodeApi.class},
                        (_, method, args) -> {
                            try {
                                return ScopedValue.where(Caller.CURRENT, person.caller())
                                        .call(() -> call(person, method, args));
                            } catch (InvocationTargetException e) {
                                throw Objects.requireNonNull(e.getCause());
                            }
                        });
    }

    private Object call(Person person, Method method, Object @Nullable [] args)
            throws IOException, ReflectiveOperationException {
        Route route = method.getAnnotation(Route.class);
        if (route == null || route.value().startsWith("GET ")) {
            return method.invoke(node, args);
        }
        TlsMaterial tls = TlsMaterial.load(OperatorContext.read(person.context()).identity());
        try (HttpClient pool = TlsIdentity.pool(tls)) {
            return method.invoke(
                    RestClient.of(pool, new TlsIdentity(tls), place.rest()).api(), args);
        }
    }
}
