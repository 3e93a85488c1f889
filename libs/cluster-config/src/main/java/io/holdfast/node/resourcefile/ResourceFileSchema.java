package io.holdfast.node.resourcefile;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The JSON schema of {@link ResourceYamlFile}, for completion and validation in editors. */
public final class ResourceFileSchema {
    private ResourceFileSchema() {}

    /** Builds the schema as nested maps, ready to be serialized as JSON. */
    public static Map<String, Object> build() {
        Map<String, Object> sections = new LinkedHashMap<>();
        for (EditableResourceType kind : EditableResourceType.values()) {
            Map<String, Object> section = new LinkedHashMap<>();
            section.put("description", kind.description());
            section.put("type", List.of("object", "null"));
            section.put("additionalProperties", resourceSchema(kind));
            sections.put(kind.section(), section);
        }
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("$schema", "http://json-schema.org/draft-07/schema#");
        schema.put("title", "The configuration of a Holdfast cluster");
        schema.put("type", "object");
        schema.put("properties", sections);
        schema.put("patternProperties", Map.of("^" + ResourceYamlFile.IGNORED_PREFIX, true));
        schema.put("additionalProperties", false);
        return schema;
    }

    private static Map<String, Object> resourceSchema(EditableResourceType kind) {
        Map<String, Object> properties = new LinkedHashMap<>();
        List<String> required = new ArrayList<>();
        for (ResourceField field : kind.fields()) {
            properties.put(
                    field.key(),
                    Map.of(
                            "description",
                            field.description(),
                            "type",
                            field.isBoolean() ? "boolean" : field.isList() ? List.of("array", "string") : "string"));
            if (ClientDefaults.isRequired(kind, field)) {
                required.add(field.key());
            }
        }
        properties.putIfAbsent("region", Map.of("description", "Region or department.", "type", "string"));
        properties.put("notes", Map.of("description", "Free fields: a text for each name.", "type", "object"));
        Map<String, Object> entry = new LinkedHashMap<>();
        entry.put("type", "object");
        entry.put("properties", properties);
        entry.put("required", required);
        entry.put("additionalProperties", false);
        return entry;
    }
}
