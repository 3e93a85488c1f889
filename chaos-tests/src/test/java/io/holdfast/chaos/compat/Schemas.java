package io.holdfast.chaos.compat;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes the JSON that Jackson makes of Java types. A schema is itself JSON:
 *
 * <pre>
 * "string", "integer", "number", "boolean", "any"
 * "enum:A|B"
 * [SCHEMA]                              an array
 * {"name": SCHEMA, "other?": SCHEMA}    an object; "other" may be absent
 * {"name=": SCHEMA}                     always in an answer, and optional in a request
 * {"*": SCHEMA}                         an object with any keys
 * "#JobView"                            an entry of {@link #types()}; the name is only a label
 * </pre>
 */
final class Schemas {
    static final ObjectMapper JSON = new ObjectMapper();
    static final TextNode ANY = TextNode.valueOf("any");

    private static final String API = "io.holdfast.node.api.";
    private static final Set<Class<?>> INTEGERS =
            Set.of(int.class, long.class, short.class, Integer.class, Long.class, Short.class);
    private static final Set<Class<?>> NUMBERS = Set.of(double.class, float.class, Double.class, Float.class);

    private final Map<String, JsonNode> types = new TreeMap<>();

    /** The types of node-api that were met. All other types are described where they are used. */
    ObjectNode types() {
        return JSON.createObjectNode().setAll(types);
    }

    static ArrayNode array(JsonNode element) {
        return JSON.createArrayNode().add(element);
    }

    JsonNode of(JavaType type) {
        Class<?> raw = type.getRawClass();
        if (raw == Object.class || JsonNode.class.isAssignableFrom(raw)) {
            return ANY;
        } else if (raw == String.class || raw == UUID.class || raw == byte[].class) {
            return TextNode.valueOf("string");
        } else if (raw == boolean.class || raw == Boolean.class) {
            return TextNode.valueOf("boolean");
        } else if (INTEGERS.contains(raw)) {
            return TextNode.valueOf("integer");
        } else if (NUMBERS.contains(raw)) {
            return TextNode.valueOf("number");
        } else if (raw.isEnum()) {
            return TextNode.valueOf(Arrays.stream(raw.getEnumConstants())
                    .map(constant -> JSON.convertValue(constant, String.class))
                    .collect(Collectors.joining("|", "enum:", "")));
        } else if (type.isMapLikeType()) {
            return JSON.createObjectNode().set("*", of(type.getContentType()));
        } else if (type.isContainerType()) {
            return array(of(type.getContentType()));
        } else if (!raw.getName().startsWith("io.holdfast.")) {
            throw new IllegalArgumentException("Teach Schemas what JSON is made of " + type);
        } else if (!raw.getName().startsWith(API) || type.hasGenericTypes()) {
            return fields(type);
        }
        String label = raw.getName().substring(API.length()).replace('$', '.');
        if (types.putIfAbsent(label, ANY) == null) {
            types.put(label, fields(type));
        }
        return TextNode.valueOf("#" + label);
    }

    ObjectNode fields(JavaType type) {
        BeanDescription bean = JSON.getSerializationConfig().introspect(type);
        ObjectNode fields = JSON.createObjectNode();
        for (BeanPropertyDefinition property : bean.findProperties().stream()
                .filter(BeanPropertyDefinition::couldSerialize)
                .sorted(Comparator.comparing(BeanPropertyDefinition::getName))
                .toList()) {
            AnnotatedMember accessor = property.getAccessor();
            if (accessor.hasAnnotation(JsonUnwrapped.class)) {
                fields.setAll(fields(accessor.getType()));
                continue;
            }
            boolean nullable = accessor.getMember() instanceof Method getter
                    && getter.getAnnotatedReturnType().isAnnotationPresent(Nullable.class);
            // A request may leave out what has a default, and what is only derived for answers.
            boolean defaulted = accessor.getRawType().isPrimitive()
                    || accessor.hasAnnotation(JsonSetter.class)
                    || !property.hasConstructorParameter();
            fields.set(property.getName() + (nullable ? "?" : defaulted ? "=" : ""), of(accessor.getType()));
        }
        return fields;
    }
}
