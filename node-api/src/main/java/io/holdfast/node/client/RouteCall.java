package io.holdfast.node.client;

import io.holdfast.node.api.RestRoute;
import java.lang.reflect.RecordComponent;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP request for one call of a {@link RestRoute}. Pure.
 *
 * @param method the HTTP method
 * @param path below {@code /api/v1}, with its query
 * @param body the body of a mutating request, or null
 */
record RouteCall(String method, String path, @Nullable Object body) {
    /** Builds the request from a route and the API method's only argument, if any. */
    static RouteCall of(RestRoute route, @Nullable Object argument) {
        String path = route.path();
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        for (RestRoute.Parameter parameter : route.parameters()) {
            Object value = valueOf(parameter.field(), argument);
            if (parameter.inPath()) {
                path = path.replace("{" + parameter.name() + "}", String.valueOf(value));
            } else if (value != null) {
                query.add(parameter.name() + "=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8));
            }
        }
        return new RouteCall(route.verb(), path + query, route.bodyType().isPresent() ? argument : null);
    }

    private static @Nullable Object valueOf(@Nullable RecordComponent field, @Nullable Object argument) {
        try {
            return field == null ? argument : field.getAccessor().invoke(argument);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + field, e);
        }
    }
}
