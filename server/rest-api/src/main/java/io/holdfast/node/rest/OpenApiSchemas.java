package io.holdfast.node.rest;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.therapi.runtimejavadoc.RuntimeJavadoc;
import io.holdfast.node.api.FromCertificate;
import io.holdfast.node.api.RestRoute;
import io.micronaut.core.reflect.ReflectionUtils;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The OpenAPI schemas of the API's types. Records and enums are collected as components, and referred to by name. */
final class OpenApiSchemas {
    private static final Map<Class<?>, Map<String, String>> SCALARS = Map.of(
            String.class, Map.of("type", "string"),
            byte[].class, Map.of("type", "string", "format", "byte"),
            UUID.class, Map.of("type", "string", "format", "uuid"),
            Boolean.class, Map.of("type", "boolean"),
            Integer.class, Map.of("type", "integer", "format", "int32"),
            Long.class, Map.of("type", "integer", "format", "int64"),
            Double.class, Map.of("type", "number", "format", "double"));

    private final ObjectMapper mapper;
    private final Map<String, JsonNode> components = new TreeMap<>();
    private final Set<Class<?>> requests =
            RestRoute.all().stream().flatMap(route -> route.bodyType().stream()).collect(Collectors.toSet());

    OpenApiSchemas(ObjectMapper mapper) {
        this.mapper = mapper;
    }

    ObjectNode components() {
        return mapper.createObjectNode().setAll(components);
    }

    ObjectNode of(Type reflected) {
        JavaType type = mapper.constructType(reflected);
        Map<String, String> scalar = SCALARS.get(ReflectionUtils.getWrapperType(type.getRawClass()));
        ObjectNode schema = mapper.createObjectNode();
        if (scalar != null) {
            return mapper.valueToTree(new TreeMap<>(scalar));
        } else if (type.isMapLikeType() && type.getKeyType().isEnumType()) {
            for (Object key : type.getKeyType().getRawClass().getEnumConstants()) {
                schema.withObjectProperty("properties").set(((Enum<?>) key).name(), of(type.getContentType()));
            }
            return schema.put("type", "object");
        } else if (type.isMapLikeType()) {
            return schema.put("type", "object").set("additionalProperties", of(type.getContentType()));
        } else if (type.isContainerType()) {
            return schema.put("type", "array").set("items", of(type.getContentType()));
        }
        String name = nameOf(type);
        if (components.putIfAbsent(name, schema) == null) {
            if (type.isEnumType()) {
                addConstants(schema, type.getRawClass());
            } else {
                addFields(schema, type);
            }
        }
        return mapper.createObjectNode().put("$ref", "#/components/schemas/" + name);
    }

    /** Wraps a reference, because OpenAPI 3.0 ignores what stands beside one. */
    ObjectNode annotatable(ObjectNode schema) {
        return schema.has("$ref")
                ? mapper.createObjectNode()
                        .set("allOf", mapper.createArrayNode().add(schema))
                : schema;
    }

    static void describe(ObjectNode node, String description) {
        if (!description.isEmpty()) {
            node.put("description", description);
        }
    }

    private static void addConstants(ObjectNode schema, Class<?> type) {
        describe(schema.put("type", "string"), JavadocText.of(type));
        for (Object constant : type.getEnumConstants()) {
            schema.withArrayProperty("enum").add(((Enum<?>) constant).name());
            schema.withArrayProperty("x-enum-descriptions")
                    .add(JavadocText.of(
                            RuntimeJavadoc.getJavadoc((Enum<?>) constant).getComment(), type));
        }
    }

    private void addFields(ObjectNode schema, JavaType type) {
        describe(schema.put("type", "object"), JavadocText.of(type.getRawClass()));
        for (RecordComponent field : type.getRawClass().getRecordComponents()) {
            ObjectNode property =
                    of(mapper.getTypeFactory().resolveMemberType(field.getGenericType(), type.getBindings()));
            boolean nullable = field.getAnnotatedType().isAnnotationPresent(Nullable.class);
            String description = JavadocText.of(field);
            if (nullable || !description.isEmpty()) {
                property = annotatable(property);
            }
            describe(property, description);
            if (nullable) {
                property.put("nullable", true);
            } else if (!(requests.contains(type.getRawClass()) && hasDefault(field))) {
                schema.withArrayProperty("required").add(field.getName());
            }
            schema.withObjectProperty("properties").set(field.getName(), property);
        }
    }

    private static boolean hasDefault(RecordComponent field) {
        return field.getType() == boolean.class
                || field.isAnnotationPresent(FromCertificate.class)
                || field.getAccessor().isAnnotationPresent(JsonSetter.class);
    }

    /** Names a type as in {@code JobView.State} or {@code Saved_List_UUID__}. */
    private static String nameOf(JavaType type) {
        return type.getRawClass().getName().replaceAll(".*\\.", "").replace('$', '.')
                + type.getBindings().getTypeParameters().stream()
                        .map(argument -> "_" + nameOf(argument) + "_")
                        .collect(Collectors.joining());
    }
}
