package io.holdfast.chaos.compat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds what a schema of {@link Schemas} has lost or changed since a release. Compares by structure, not by name. */
final class SchemaDiff {
    private final JsonNode releasedTypes;
    private final JsonNode currentTypes;
    private final boolean request;
    private final Set<String> compared = new HashSet<>();
    private final List<String> breaks = new ArrayList<>();

    private SchemaDiff(JsonNode releasedTypes, JsonNode currentTypes, boolean request) {
        this.releasedTypes = releasedTypes;
        this.currentTypes = currentTypes;
        this.request = request;
    }

    /** The named types of a release and of this build. */
    record Types(JsonNode released, JsonNode current) {
        /** What breaks a program that reads the released value. */
        List<String> ofAnswer(String where, JsonNode was, JsonNode now) {
            return new SchemaDiff(released, current, false).compare(where, was, now);
        }

        /** What breaks a program that sends the released value. */
        List<String> ofRequest(String where, JsonNode was, JsonNode now) {
            return new SchemaDiff(released, current, true).compare(where, was, now);
        }
    }

    private List<String> compare(String path, JsonNode released, JsonNode current) {
        if (isLabel(released) && isLabel(current) && !compared.add(released + " " + current)) {
            return breaks;
        }
        JsonNode was = resolve(released, releasedTypes);
        JsonNode now = resolve(current, currentTypes);
        if (was.isObject() && now.isObject()) {
            compareFields(path, was, now);
        } else if (was.isArray() && now.isArray()) {
            compare(path + "[]", was.get(0), now.get(0));
        } else if (kind(was).equals("enum") && kind(now).equals("enum")) {
            values(was).stream()
                    .filter(value -> !values(now).contains(value))
                    .forEach(value -> breaks.add(path + ": value " + value + " is gone"));
        } else if (!kind(was).equals(kind(now)) && !(request ? now : was).equals(Schemas.ANY)) {
            breaks.add(path + ": was " + kind(was) + ", is " + kind(now));
        }
        return breaks;
    }

    private void compareFields(String path, JsonNode was, JsonNode now) {
        for (Map.Entry<String, JsonNode> field : was.properties()) {
            String name = name(field.getKey());
            Optional<String> key = key(now, name);
            if (key.isEmpty()) {
                breaks.add(path + "." + name + " is gone");
                continue;
            }
            if (!request && key.get().endsWith("?") && !field.getKey().endsWith("?")) {
                breaks.add(path + "." + name + " may now be absent");
            }
            compare(path + "." + name, field.getValue(), now.get(key.get()));
        }
        for (Map.Entry<String, JsonNode> field : now.properties()) {
            String key = field.getKey();
            if (request && key.equals(name(key)) && !was.has(key)) {
                breaks.add(path + "." + key + " is now required");
            }
        }
    }

    private static String name(String key) {
        return key.replaceAll("[?=]$", "");
    }

    private static Optional<String> key(JsonNode object, String name) {
        return Stream.of(name, name + "?", name + "=").filter(object::has).findFirst();
    }

    private static boolean isLabel(JsonNode schema) {
        return schema.asText().startsWith("#");
    }

    private static JsonNode resolve(JsonNode schema, JsonNode types) {
        return isLabel(schema) ? types.required(schema.asText().substring(1)) : schema;
    }

    private static String kind(JsonNode schema) {
        if (schema.isContainerNode()) {
            return schema.isArray() ? "array" : "object";
        }
        return schema.isMissingNode() ? "nothing" : schema.asText().split(":")[0];
    }

    private static List<String> values(JsonNode schema) {
        return List.of(schema.asText().substring("enum:".length()).split("\\|"));
    }
}
