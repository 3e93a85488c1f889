package io.holdfast.node.merge;

import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** The three-way merge of a resource, field by field. Pure. */
final class FieldMerge {
    /** The fields of other types are signed, sealed or valid only together. */
    private static final Set<Resource.Type> MERGEABLE_TYPES = Set.of(
            Resource.Type.CLIENT,
            Resource.Type.GROUP,
            Resource.Type.SCHEDULE,
            Resource.Type.POLICY,
            Resource.Type.DEVICE,
            Resource.Type.CONTACT,
            Resource.Type.LINK,
            Resource.Type.PLAN,
            Resource.Type.OWNER_NOTE,
            Resource.Type.BACKUP_MARKS,
            Resource.Type.MACHINES_IN_SERVICE,
            Resource.Type.FOUND_GUESTS);

    private FieldMerge() {}

    /** Returns {@code ours} with each field that {@code theirs} has changed since {@code base}. */
    static Resource of(Optional<Resource> base, Resource theirs, Resource ours) {
        if (!MERGEABLE_TYPES.contains(theirs.type())) {
            return theirs;
        }
        return new Resource(
                ours.id(),
                mergeColumn(Resource::domain, base, theirs, ours),
                mergeColumn(Resource::category, base, theirs, ours),
                mergeColumn(Resource::name, base, theirs, ours),
                ours.type(),
                mergeFields(base.map(Resource::info).orElse(Map.of()), theirs.info(), ours.info()),
                mergeColumn(Resource::catalog, base, theirs, ours),
                mergeFields(base.map(Resource::optional).orElse(Map.of()), theirs.optional(), ours.optional()));
    }

    private static <T> T mergeColumn(
            Function<Resource, T> column, Optional<Resource> base, Resource theirs, Resource ours) {
        return column.apply(base.map(column).equals(Optional.of(column.apply(theirs))) ? ours : theirs);
    }

    /** Returns {@code target} with the differences between {@code base} and {@code changed}. */
    static Map<String, String> mergeFields(
            Map<String, String> base, Map<String, String> changed, Map<String, String> target) {
        Map<String, String> merged = new TreeMap<>(target);
        base.keySet().stream().filter(key -> !changed.containsKey(key)).forEach(merged::remove);
        changed.forEach((key, value) -> {
            if (!value.equals(base.get(key))) {
                merged.put(key, value);
            }
        });
        return merged;
    }

    static Resource withInfo(Resource resource, String key, String value) {
        Map<String, String> info = new TreeMap<>(resource.info());
        info.put(key, value);
        return with(resource, info, resource.optional());
    }

    static Resource with(Resource r, Map<String, String> info, Map<String, String> optional) {
        return new Resource(r.id(), r.domain(), r.category(), r.name(), r.type(), info, r.catalog(), optional);
    }
}
