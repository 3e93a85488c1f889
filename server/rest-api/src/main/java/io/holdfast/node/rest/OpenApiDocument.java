package io.holdfast.node.rest;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.node.api.NodeApi;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/**
 * The OpenAPI description of the REST API. The generator marks every field that cannot be null in Java as
 * required, so this class unmarks the fields that a request may leave out.
 */
final class OpenApiDocument {
    private static final String GENERATED_RESOURCE = "META-INF/swagger/holdfast-v1.yml";

    /** The controllers take the operator from the certificate, and an absent reason as an empty one. */
    private static final Set<String> SERVER_FILLED_FIELDS = Set.of("operator", "reason");

    private OpenApiDocument() {}

    static String yaml() throws IOException {
        ObjectMapper mapper = new ObjectMapper();
        try (InputStream in = OpenApiDocument.class.getClassLoader().getResourceAsStream(GENERATED_RESOURCE)) {
            if (in == null) {
                throw new IOException("this build has no " + GENERATED_RESOURCE);
            }
            JsonNode document = mapper.valueToTree(new Yaml().load(in));
            for (JsonNode body : document.findValues("requestBody")) {
                for (String reference : body.findValuesAsText("$ref")) {
                    unmarkOptional(reference.substring(reference.lastIndexOf('/') + 1), (ObjectNode)
                            document.at(reference.substring(1)));
                }
            }
            return new Yaml().dumpAsMap(mapper.convertValue(document, Object.class));
        }
    }

    private static void unmarkOptional(String name, ObjectNode schema) throws IOException {
        Class<?> type;
        try {
            type = Class.forName(NodeApi.class.getPackageName() + "." + name.replace('.', '$'));
        } catch (ClassNotFoundException e) {
            throw new IOException(
                    "the request %s in %s is not a class of the API".formatted(name, GENERATED_RESOURCE), e);
        }
        List<String> optional = Stream.of(type.getRecordComponents())
                .filter(OpenApiDocument::isOptional)
                .map(RecordComponent::getName)
                .toList();
        List<JsonNode> required = new ArrayList<>();
        schema.path("required").forEach(required::add);
        required.removeIf(field -> optional.contains(field.asText()));
        if (required.isEmpty()) {
            schema.remove("required");
        } else {
            schema.putArray("required").addAll(required);
        }
    }

    private static boolean isOptional(RecordComponent field) {
        JsonSetter setter = field.getAccessor().getAnnotation(JsonSetter.class);
        return field.getType() == boolean.class
                || (setter != null && setter.nulls() == Nulls.AS_EMPTY)
                || SERVER_FILLED_FIELDS.contains(field.getName());
    }
}
