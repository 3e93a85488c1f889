package io.holdfast.node.api;

import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A method's {@link Route}, parsed.
 *
 * @param verb the HTTP method
 * @param path below {@link #PREFIX}, as in {@code /jobs/{id}}
 * @param parameters the path variable, if any, and then the query parameters
 */
public record RestRoute(Method method, String verb, String path, List<Parameter> parameters) {
    public static final String PREFIX = "/api/v1";

    private static final Pattern PATH_VARIABLE = Pattern.compile("\\{(\\w+)}");

    /**
     * A value in a route's URL.
     *
     * @param field of the method's argument; null if the value is the argument itself
     * @param defaultValue what an absent query parameter stands for
     */
    public record Parameter(
            String name,
            boolean inPath,
            @Nullable RecordComponent field,
            AnnotatedType declaredType,
            @Nullable String defaultValue) {
        public Class<?> type() {
            return (Class<?>) declaredType.getType();
        }

        public boolean isRequired() {
            return defaultValue == null && !declaredType.isAnnotationPresent(Nullable.class);
        }
    }

    /** Returns every route that a node serves, by path and verb. */
    public static List<RestRoute> all() {
        return Stream.of(NodeApi.class, PortalApi.class)
                .flatMap(api -> Stream.of(api.getMethods()))
                .map(RestRoute::of)
                .sorted(Comparator.comparing(RestRoute::path).thenComparing(RestRoute::verb))
                .toList();
    }

    public static RestRoute of(Method method) {
        String[] parts = method.getAnnotation(Route.class).value().split("[ ?&]", -1);
        List<Parameter> parameters = new ArrayList<>();
        Matcher variable = PATH_VARIABLE.matcher(parts[1]);
        if (variable.find()) {
            parameters.add(parameter(method, variable.group(1), true, null));
        }
        for (int i = 2; i < parts.length; i++) {
            String[] query = parts[i].split("=", 2);
            parameters.add(parameter(method, query[0], false, query.length == 2 ? query[1] : null));
        }
        return new RestRoute(method, parts[0], parts[1], List.copyOf(parameters));
    }

    private static Parameter parameter(Method method, String name, boolean inPath, @Nullable String defaultValue) {
        Class<?> argument = method.getParameterTypes()[0];
        if (!argument.isRecord()) {
            return new Parameter(name, inPath, null, method.getAnnotatedParameterTypes()[0], defaultValue);
        }
        RecordComponent field = Stream.of(argument.getRecordComponents())
                .filter(candidate -> inPath || candidate.getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(argument + " has no field " + name));
        return new Parameter(name, inPath, field, field.getAnnotatedType(), defaultValue);
    }

    public Route declaration() {
        return method.getAnnotation(Route.class);
    }

    public boolean isRead() {
        return verb.equals("GET");
    }

    /** Returns the record that a request sends as its body, if it has one. */
    public Optional<Class<?>> bodyType() {
        return Stream.of(method.getParameterTypes())
                .filter(type -> type.isRecord() && !isRead())
                .findFirst();
    }

    /** Whether the result is a string. It travels in a list, because the server would send it without JSON quotes. */
    public boolean returnsText() {
        return method.getReturnType() == String.class;
    }

    public boolean allowsNodes() {
        return method.isAnnotationPresent(AllowNodes.class);
    }

    public boolean allowsOwners() {
        return method.isAnnotationPresent(AllowOwners.class);
    }

    /** Whether the route is one of {@link PortalApi}, which only a portal may call. */
    public boolean isForPortals() {
        return method.getDeclaringClass().isAssignableFrom(PortalApi.class);
    }

    /** Formats the route as in {@code GET /jobs/{id}}. */
    @Override
    public String toString() {
        return verb + " " + path;
    }
}
