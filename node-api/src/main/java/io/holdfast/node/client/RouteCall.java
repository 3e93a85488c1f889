package io.holdfast.node.client;

import io.holdfast.node.api.Route;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP request for one call of a {@link Route}. Pure.
 *
 * @param method the HTTP method
 * @param path below {@code /api/v1}, with its query
 * @param body the body of a mutating request, or null
 */
record RouteCall(String method, String path, @Nullable Object body) {
    private static final Pattern PATH_VARIABLE = Pattern.compile("\\{(\\w+)}");

    /** Builds the request from a route and the API method's only argument, if any. */
    static RouteCall of(Route route, @Nullable Object argument) {
        String[] parts = route.value().split("[ ?]", 3);
        String path = PATH_VARIABLE
                .matcher(parts[1])
                .replaceAll(found -> Matcher.quoteReplacement(String.valueOf(variableValue(argument, found.group(1)))));
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        if (parts.length == 3) {
            for (String name : parts[2].split("&", -1)) {
                Object value = variableValue(argument, name);
                if (value != null) {
                    query.add(name + "=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8));
                }
            }
        }
        boolean isBody = argument instanceof Record && !parts[0].equals("GET");
        return new RouteCall(parts[0], path + query, isBody ? argument : null);
    }

    /** Returns the named component if the argument is a record, otherwise the argument itself. */
    private static @Nullable Object variableValue(@Nullable Object argument, String name) {
        if (!(argument instanceof Record)) {
            return argument;
        }
        for (RecordComponent field : argument.getClass().getRecordComponents()) {
            if (field.getName().equals(name)) {
                try {
                    return field.getAccessor().invoke(argument);
                } catch (IllegalAccessException | InvocationTargetException e) {
                    throw new IllegalStateException("a field of " + argument.getClass(), e);
                }
            }
        }
        throw new IllegalArgumentException(argument.getClass() + " has no field " + name);
    }
}
