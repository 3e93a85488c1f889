package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.FromCertificate;
import io.holdfast.node.api.RestRoute;
import io.micronaut.core.convert.ConversionContext;
import io.micronaut.core.convert.ConversionService;
import io.micronaut.core.convert.exceptions.ConversionErrorException;
import io.micronaut.core.reflect.ReflectionUtils;
import io.micronaut.core.type.Argument;
import io.micronaut.http.HttpRequest;
import io.micronaut.json.JsonMapper;
import io.micronaut.json.JsonSyntaxException;
import io.micronaut.web.router.RouteAttributes;
import io.micronaut.web.router.exceptions.UnsatisfiedBodyRouteException;
import io.micronaut.web.router.exceptions.UnsatisfiedQueryValueRouteException;
import jakarta.inject.Singleton;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the argument of a route's method from a request. Whatever is malformed or missing is answered with 400. */
@Singleton
final class ArgumentReader {
    private final JsonMapper json;
    private final ConversionService conversions;

    ArgumentReader(JsonMapper json, ConversionService conversions) {
        this.json = json;
        this.conversions = conversions;
    }

    /** Returns null if the method takes no argument, or an optional one that is absent. */
    @Nullable
    Object read(RestRoute route, HttpRequest<?> request) throws JsonSyntaxException {
        if (route.method().getParameterCount() == 0) {
            return null;
        }
        Class<?> type = route.method().getParameterTypes()[0];
        if (route.bodyType().isPresent()) {
            return fromBody(type, route, request);
        }
        if (!type.isRecord()) {
            return fromUrl(route.parameters().getFirst(), route, request);
        }
        Map<String, @Nullable Object> values = new HashMap<>();
        for (RestRoute.Parameter parameter : route.parameters()) {
            values.put(Objects.requireNonNull(parameter.field()).getName(), fromUrl(parameter, route, request));
        }
        // A flag that the route does not offer is off.
        return construct(
                type, field -> values.getOrDefault(field.getName(), field.getType() == boolean.class ? false : null));
    }

    private Object fromBody(Class<?> type, RestRoute route, HttpRequest<?> request) throws JsonSyntaxException {
        Object sent = parse(Argument.of(type, "body"), RestAuthFilter.body(request));
        for (RestRoute.Parameter inPath : route.parameters()) {
            Object named = fromUrl(inPath, route, request);
            Object id = valueOf(Objects.requireNonNull(inPath.field()), sent);
            if (!RequestRules.requireField(inPath.name(), id).equals(named)) {
                throw ApiException.usage(
                        "The path names %s %s and the body %s."
                                .formatted(route.declaration().idOf(), named, id),
                        "Use one id in both.");
            }
        }
        Caller caller = RestAuthFilter.caller(request);
        Object complete = construct(type, field -> {
            Object value = field.isAnnotationPresent(FromCertificate.class) ? caller.id() : valueOf(field, sent);
            return field.getAnnotatedType().isAnnotationPresent(Nullable.class)
                    ? value
                    : RequestRules.requireField(field.getName(), value);
        });
        return RequestRules.apply(complete, caller);
    }

    private Object parse(Argument<?> type, byte[] body) throws JsonSyntaxException {
        Object sent;
        try {
            sent = body.length == 0 ? null : json.readValue(body, type);
        } catch (JsonSyntaxException e) {
            throw e; // Micronaut has its own answer to it
        } catch (IOException e) {
            throw new ConversionErrorException(type, () -> e);
        }
        if (sent == null) {
            throw new UnsatisfiedBodyRouteException(type.getName(), type);
        }
        return sent;
    }

    private @Nullable Object fromUrl(RestRoute.Parameter parameter, RestRoute route, HttpRequest<?> request) {
        String name = parameter.name();
        // Micronaut's message for a malformed UUID would not say which id is expected.
        boolean isId = parameter.type() == UUID.class;
        Argument<?> type = isId ? Argument.of(String.class, name) : Argument.of(parameter.type(), name);
        List<?> sent = parameter.inPath()
                ? List.of(Objects.requireNonNull(RouteAttributes.getRouteMatch(request)
                        .orElseThrow()
                        .getVariableValues()
                        .get(name)))
                : request.getParameters().getAll(name);
        Object value = sent.isEmpty() ? null : convert(sent.size() == 1 ? sent.getFirst() : sent, type);
        if (value == null && parameter.defaultValue() != null) {
            value = convert(parameter.defaultValue(), type);
        }
        if (value == null && parameter.isRequired()) {
            throw new UnsatisfiedQueryValueRouteException(name, type);
        }
        return isId && value instanceof String text
                ? parseUuid(route.declaration().idOf(), text)
                : value;
    }

    /** Returns null for an empty value of a type other than text. */
    private @Nullable Object convert(Object sent, Argument<?> type) {
        var context = ConversionContext.of(type);
        Object value = conversions.convert(sent, context).orElse(null);
        context.getLastError().ifPresent(error -> {
            throw new ConversionErrorException(type, error);
        });
        return value;
    }

    private static UUID parseUuid(String kind, String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "'" + text + "' is not the id of a " + kind + ".",
                    "Expected a UUID.",
                    null,
                    null,
                    e);
        }
    }

    private static @Nullable Object valueOf(RecordComponent field, Object record) {
        return ReflectionUtils.invokeMethod(record, field.getAccessor());
    }

    private static Object construct(Class<?> record, Function<RecordComponent, @Nullable Object> values) {
        RecordComponent[] fields = record.getRecordComponents();
        Class<?>[] types = Stream.of(fields).map(RecordComponent::getType).toArray(Class<?>[]::new);
        try {
            return record.getConstructor(types)
                    .newInstance(Stream.of(fields).map(values).toArray());
        } catch (ReflectiveOperationException e) {
            throw e.getCause() instanceof RuntimeException refusal ? refusal : new IllegalStateException(e);
        }
    }
}
