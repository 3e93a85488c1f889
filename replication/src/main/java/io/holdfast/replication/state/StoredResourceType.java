package io.holdfast.replication.state;

import io.holdfast.standard.Resource;
import java.util.Map;

/**
 * A resource's type and name as the log and snapshots have them. Releases up to 0.4 keep a client's records as {@code OWNER_NOTE}s,
 * with a word before the name. Both forms are read. The old one is still written, because a node of 0.4 stops at an unknown type.
 */
record StoredResourceType(Resource.Type type, String name) {
    private static final Map<Resource.Type, String> NOTE_PREFIXES = Map.of(
            Resource.Type.BACKUP_MARKS, "marks ",
            Resource.Type.MACHINES_IN_SERVICE, "machines ",
            Resource.Type.FOUND_GUESTS, "guests ",
            Resource.Type.LATE_BACKUP, "late ");

    static StoredResourceType of(Resource resource) {
        String prefix = NOTE_PREFIXES.get(resource.type());
        return prefix == null
                ? new StoredResourceType(resource.type(), resource.name())
                : new StoredResourceType(Resource.Type.OWNER_NOTE, prefix + resource.name());
    }

    /** Gives a note that is a client's record its own type. */
    StoredResourceType migrated() {
        if (type == Resource.Type.OWNER_NOTE) {
            for (var prefix : NOTE_PREFIXES.entrySet()) {
                if (name.startsWith(prefix.getValue())) {
                    return new StoredResourceType(
                            prefix.getKey(), name.substring(prefix.getValue().length()));
                }
            }
        }
        return this;
    }
}
