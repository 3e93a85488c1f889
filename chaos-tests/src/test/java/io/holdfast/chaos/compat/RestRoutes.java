package io.holdfast.chaos.compat;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.HttpMethodMapping;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.http.annotation.Status;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.classfile.Attributes;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Describes the REST API as its controllers serve it, including the routes that openapi.yml hides. */
final class RestRoutes {
    private RestRoutes() {}

    /** By verb and path. Path variables are written {@code {}}: a caller never sees their names. */
    static ObjectNode describe(Checkout checkout, Schemas schemas) throws IOException, ReflectiveOperationException {
        Map<String, JsonNode> routes = new TreeMap<>();
        for (Path source : checkout.sources()) {
            if (!Files.readString(source).contains("\n@Controller")) {
                continue;
            }
            Class<?> controller = Checkout.load(Checkout.className(source));
            if (controller.isAnnotation()) {
                continue; // marks the pages of the console and the portal
            }
            String base = controller.getAnnotation(Controller.class).value();
            for (Method method : controller.getDeclaredMethods()) {
                for (Annotation verb : method.getAnnotations()) {
                    if (verb.annotationType().isAnnotationPresent(HttpMethodMapping.class)) {
                        for (String uri : uris(verb)) {
                            routes.put(name(verb, base + uri), route(method, schemas));
                        }
                    }
                }
            }
        }
        routes.keySet().removeIf(route -> route.startsWith("ERROR "));
        return Schemas.JSON.createObjectNode().setAll(routes);
    }

    private static String name(Annotation verb, String path) {
        return verb.annotationType().getSimpleName().toUpperCase(Locale.ROOT)
                + " "
                + path.replaceAll("/+", "/").replaceAll("/$", "").replaceAll("\\{\\w+}", "{}");
    }

    private static List<String> uris(Annotation verb) throws ReflectiveOperationException {
        List<String> uris = new ArrayList<>();
        for (Method attribute : verb.annotationType().getDeclaredMethods()) {
            switch (attribute.getName()) {
                case "value", "uri" -> uris.add(String.valueOf(attribute.invoke(verb)));
                case "uris" -> uris.addAll(List.of((String[]) attribute.invoke(verb)));
                default -> {}
            }
        }
        uris.removeIf("/"::equals);
        return uris.isEmpty() ? List.of("") : uris;
    }

    private static ObjectNode route(Method method, Schemas schemas) {
        ObjectNode route = Schemas.JSON.createObjectNode();
        ObjectNode request = route.putObject("request");
        for (Parameter parameter : method.getParameters()) {
            if (parameter.getType() == HttpRequest.class) {
                continue;
            }
            boolean optional = Stream.of(
                            parameter.getAnnotations(),
                            parameter.getAnnotatedType().getAnnotations())
                    .flatMap(Arrays::stream)
                    .anyMatch(a -> a.annotationType().getSimpleName().equals("Nullable"));
            JsonNode schema = schemas.of(Schemas.JSON.constructType(parameter.getParameterizedType()));
            QueryValue query = parameter.getAnnotation(QueryValue.class);
            if (query != null) {
                optional |= hasDefault(method, parameter);
                String name = query.value().isEmpty() ? parameter.getName() : query.value();
                request.set("query " + name + (optional ? "?" : ""), schema);
            } else if (parameter.isAnnotationPresent(Body.class)) {
                request.set(optional ? "body?" : "body", schema);
            }
        }
        Status status = method.getAnnotation(Status.class);
        Produces produces = method.getAnnotation(Produces.class);
        route.put(
                "success",
                (status == null ? 200 : status.value().getCode())
                        + " "
                        + (produces == null ? "application/json" : produces.value()[0]));
        JavaType answer = Schemas.JSON.constructType(method.getGenericReturnType());
        if (answer.hasRawClass(HttpResponse.class)) {
            answer = answer.containedTypeOrUnknown(0);
        }
        return route.set("answer", answer.hasRawClass(void.class) ? Schemas.ANY : schemas.of(answer));
    }

    /** Reflection cannot tell an empty default from none, so this reads the class file. */
    private static boolean hasDefault(Method method, Parameter parameter) {
        int index = List.of(method.getParameters()).indexOf(parameter);
        MethodType type = MethodType.methodType(method.getReturnType(), method.getParameterTypes());
        return Checkout.classFile(method.getDeclaringClass().getName()).orElseThrow().methods().stream()
                .filter(m -> m.methodName().equalsString(method.getName()))
                .filter(m -> m.methodType().equalsString(type.descriptorString()))
                .flatMap(m -> m.findAttribute(Attributes.runtimeVisibleParameterAnnotations()).stream())
                .flatMap(all -> all.parameterAnnotations().get(index).stream())
                .flatMap(annotation -> annotation.elements().stream())
                .anyMatch(element -> element.name().equalsString("defaultValue"));
    }

    static List<String> breaks(JsonNode released, JsonNode current, SchemaDiff.Types types) {
        List<String> breaks = new ArrayList<>();
        for (Map.Entry<String, JsonNode> route : released.properties()) {
            String name = route.getKey();
            JsonNode was = route.getValue();
            JsonNode now = current.get(name);
            if (now == null) {
                breaks.add(name + " is gone");
                continue;
            }
            if (!was.get("success").equals(now.get("success"))) {
                breaks.add(name + ": answered " + was.get("success") + ", now " + now.get("success"));
            }
            breaks.addAll(types.ofRequest(name + ": request", was.get("request"), now.get("request")));
            breaks.addAll(types.ofAnswer(name + ": answer", was.get("answer"), now.get("answer")));
        }
        return breaks;
    }
}
