package io.holdfast.chaos.compat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.node.api.RestRoute;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Describes the REST API as its routes declare it, including those that openapi.yml hides. */
final class RestRoutes {
    private RestRoutes() {}

    /** By verb and path. Path variables are written {@code {}}: a caller never sees their names. */
    static ObjectNode describe(Schemas schemas) {
        Map<String, JsonNode> routes = new TreeMap<>();
        for (RestRoute route : RestRoute.all()) {
            String path = RestRoute.PREFIX + route.path().replaceAll("\\{\\w+}", "{}");
            routes.put(route.verb() + " " + path, describe(route, schemas));
        }
        // No method declares these three; RestTest asks the server for them.
        routes.put("GET /health", routes.get("GET /api/v1/health"));
        routes.put("GET /metrics", text("text/plain; version=0.0.4; charset=utf-8"));
        routes.put("GET /api/v1/openapi.yml", text("application/x-yaml"));
        return Schemas.JSON.createObjectNode().setAll(routes);
    }

    private static ObjectNode text(String mediaType) {
        ObjectNode described = Schemas.JSON.createObjectNode();
        described.putObject("request");
        return described.put("success", "200 " + mediaType).put("answer", "string");
    }

    private static ObjectNode describe(RestRoute route, Schemas schemas) {
        Function<Type, JsonNode> schemaOf = type -> schemas.of(Schemas.JSON.constructType(type));
        ObjectNode described = Schemas.JSON.createObjectNode();
        ObjectNode request = described.putObject("request");
        for (RestRoute.Parameter parameter : route.parameters()) {
            if (!parameter.inPath()) {
                request.set(
                        "query " + parameter.name() + (parameter.isRequired() ? "" : "?"),
                        schemaOf.apply(parameter.type()));
            }
        }
        route.bodyType().ifPresent(body -> request.set("body", schemaOf.apply(body)));
        described.put("success", route.declaration().status() + " application/json");
        JsonNode answer = schemaOf.apply(route.method().getGenericReturnType());
        return described.set("answer", route.returnsText() ? Schemas.array(answer) : answer);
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
