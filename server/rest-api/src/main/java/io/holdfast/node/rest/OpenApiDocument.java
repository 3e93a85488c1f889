package io.holdfast.node.rest;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.therapi.runtimejavadoc.MethodJavadoc;
import com.github.therapi.runtimejavadoc.RuntimeJavadoc;
import com.google.common.base.Suppliers;
import io.holdfast.node.api.RestRoute;
import io.holdfast.standard.Letters;
import io.micronaut.http.MediaType;
import java.lang.reflect.RecordComponent;
import java.util.function.Supplier;
import org.yaml.snakeyaml.Yaml;

/** The OpenAPI description of the routes, in the words of their Javadoc. It omits those that only portals may call. */
final class OpenApiDocument {
    private static final String DESCRIPTION = """
            A disaster-recovery-first backup cluster. Mutual TLS: the client's certificate carries the role operator \
            or node. A node that is not the leader forwards a change only when the operator has signed it, as the \
            holdfast command does. Each change is answered with its level, PROTECTED or UNPROTECTED with rpoAtRisk. \
            Errors are ErrorView; 409 refused by mode or epoch, 504 outcome unknown, 503 certainly not done, try later.\
            """;

    private static final Supplier<String> YAML = Suppliers.memoize(() -> new OpenApiDocument().write());

    private final ObjectMapper mapper = new ObjectMapper();
    private final OpenApiSchemas schemas = new OpenApiSchemas(mapper);

    private OpenApiDocument() {}

    static String yaml() {
        return YAML.get();
    }

    private String write() {
        ObjectNode document = mapper.createObjectNode().put("openapi", "3.0.1");
        document.putObject("info")
                .put("title", "holdfast")
                .put("description", DESCRIPTION)
                .put("version", "v1");
        ObjectNode paths = document.putObject("paths");
        for (RestRoute route : RestRoute.all()) {
            if (!route.isForPortals()) {
                paths.withObjectProperty(RestRoute.PREFIX + route.path())
                        .set(Letters.lower(route.verb()), operation(route));
            }
        }
        ObjectNode health = paths.get(RestRoute.PREFIX + "/health").get("get").deepCopy();
        paths.putObject("/health").set("get", health.put("operationId", "healthAtRoot"));
        ObjectNode metrics = paths.putObject("/metrics")
                .putObject("get")
                .put("summary", "Returns this node's metrics in the Prometheus text format.")
                .put("operationId", "prometheusMetrics");
        setContent(success(metrics, 200, ""), PrometheusFormat.CONTENT_TYPE, schemas.of(String.class));
        document.putObject("components").set("schemas", schemas.components());
        return new Yaml().dumpAsMap(mapper.convertValue(document, Object.class));
    }

    private ObjectNode operation(RestRoute route) {
        MethodJavadoc javadoc = RuntimeJavadoc.getJavadoc(route.method());
        Class<?> api = route.method().getDeclaringClass();
        String description = JavadocText.of(javadoc.getComment(), api);
        ObjectNode operation = mapper.createObjectNode()
                .put("summary", description.split("(?<=\\.)\\s", 2)[0])
                .put("description", description)
                .put("operationId", route.method().getName());
        for (RestRoute.Parameter parameter : route.parameters()) {
            ObjectNode described = operation
                    .withArrayProperty("parameters")
                    .addObject()
                    .put("name", parameter.name())
                    .put("in", parameter.inPath() ? "path" : "query")
                    .put("required", parameter.isRequired());
            RecordComponent field = parameter.field();
            OpenApiSchemas.describe(
                    described,
                    field != null
                            ? JavadocText.of(field)
                            : JavadocText.ofParameter(javadoc.getParams(), parameter.name(), api));
            ObjectNode schema = schemas.of(parameter.type());
            if (parameter.defaultValue() != null) {
                schema = schemas.annotatable(schema)
                        .set(
                                "default",
                                mapper.valueToTree(mapper.convertValue(parameter.defaultValue(), parameter.type())));
            }
            described.set("schema", schema);
        }
        route.bodyType()
                .ifPresent(body -> setContent(
                        operation.putObject("requestBody").put("required", true),
                        MediaType.APPLICATION_JSON,
                        schemas.of(body)));
        setContent(
                success(operation, route.declaration().status(), JavadocText.of(javadoc.getReturns(), api)),
                MediaType.APPLICATION_JSON,
                schemas.of(route.returnsText() ? String[].class : route.method().getGenericReturnType()));
        return operation;
    }

    private static ObjectNode success(ObjectNode operation, int status, String description) {
        return operation
                .putObject("responses")
                .putObject(String.valueOf(status))
                .put("description", description.isEmpty() ? "Success" : description);
    }

    private static void setContent(ObjectNode message, String mediaType, ObjectNode schema) {
        message.putObject("content").putObject(mediaType).set("schema", schema);
    }
}
