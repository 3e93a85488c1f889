package io.holdfast.node.rest;

import io.holdfast.node.api.RestRoute;
import io.micronaut.context.ExecutionHandleLocator;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpRequest;
import io.micronaut.web.router.DefaultRouteBuilder;
import io.micronaut.web.router.RouteAttributes;
import io.micronaut.web.router.UriRouteInfo;
import jakarta.inject.Singleton;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Registers every {@link RestRoute} with Micronaut, and finds the one that a request has matched. */
@Singleton
@SuppressWarnings("overrides") // the superclass declares arrays where its interface has varargs
final class RestRouter extends DefaultRouteBuilder {
    private record Address(HttpMethod verb, String path) {}

    // Monitoring systems expect these two at the root.
    private static final Address HEALTH = new Address(HttpMethod.GET, "/health");
    private static final Address METRICS = new Address(HttpMethod.GET, "/metrics");

    private static final Map<Address, RestRoute> ROUTES = routesByAddress();

    RestRouter(ExecutionHandleLocator locator) {
        super(locator);
        ROUTES.keySet().forEach(address -> register(address, address.equals(METRICS) ? "prometheus" : "json"));
        register(new Address(HttpMethod.GET, RestRoute.PREFIX + "/openapi.yml"), "openApi");
    }

    /** Returns the route of a request; empty for an unknown path and for the OpenAPI document. */
    static Optional<RestRoute> routeOf(HttpRequest<?> request) {
        if (!(RouteAttributes.getRouteInfo(request).orElse(null) instanceof UriRouteInfo<?, ?> matched)) {
            return Optional.empty();
        }
        HttpMethod verb = matched.getHttpMethod() == HttpMethod.HEAD ? HttpMethod.GET : matched.getHttpMethod();
        return Optional.ofNullable(
                ROUTES.get(new Address(verb, matched.getUriMatchTemplate().toString())));
    }

    private static Map<Address, RestRoute> routesByAddress() {
        Map<Address, RestRoute> routes = new HashMap<>();
        for (RestRoute route : RestRoute.all()) {
            HttpMethod verb = HttpMethod.valueOf(route.verb());
            routes.put(new Address(verb, RestRoute.PREFIX + route.path()), route);
            Address atRoot = new Address(verb, route.path());
            if (atRoot.equals(HEALTH) || atRoot.equals(METRICS)) {
                routes.put(atRoot, route);
            }
        }
        return routes;
    }

    /** @param handler a method of {@link RestHandler} */
    private void register(Address address, String handler) {
        buildRoute(address.verb(), address.path(), RestHandler.class, handler, HttpRequest.class);
        if (address.verb() == HttpMethod.GET) {
            buildRoute(HttpMethod.HEAD, address.path(), RestHandler.class, handler, HttpRequest.class);
        }
    }
}
