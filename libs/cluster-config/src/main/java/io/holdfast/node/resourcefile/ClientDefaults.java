package io.holdfast.node.resourcefile;

import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.BooleanParser;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** The values of a client's mandatory fields that commands and files may omit. */
public final class ClientDefaults {
    public static final Set<String> KEYS = Set.of("address", "owner", "group", "source");

    private ClientDefaults() {}

    /** Returns the fields, with a default for each of {@link #KEYS} that they lack. Only a system has a default source. */
    public static Map<String, String> addTo(Map<String, String> fields, String name, String owner) {
        Map<String, String> all = new LinkedHashMap<>(fields);
        all.putIfAbsent("address", name);
        all.putIfAbsent("owner", owner);
        all.putIfAbsent("group", ClusterFolderCreator.DEFAULT_GROUP);
        if (BooleanParser.tryParse(all.getOrDefault(BackupRules.SYSTEM_KEY, "")).orElse(false)) {
            all.putIfAbsent("source", "/");
        }
        return all;
    }

    /** Names the key of the dedup domain that a data owner's clients get by default. */
    public static String keyOfOwner(String owner) {
        return "owner-" + owner;
    }

    /** Whether a file must have the field. */
    static boolean isRequired(EditableResourceType kind, ResourceField field) {
        return field.required() && !(kind == EditableResourceType.CLIENT && KEYS.contains(field.key()));
    }
}
