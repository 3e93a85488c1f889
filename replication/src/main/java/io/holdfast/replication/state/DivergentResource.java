package io.holdfast.replication.state;

import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A resource that a returned site changed after the fork, the last log entry that both sites share.
 *
 * @param base the resource at the fork; empty if it did not exist
 * @param theirs the returned site's last version; empty if deleted
 * @param changes the acknowledged entries, oldest first; empty if the log no longer has them
 */
public record DivergentResource(UUID id, Optional<Resource> base, Optional<Resource> theirs, List<Change> changes) {
    public DivergentResource {
        changes = List.copyOf(changes);
    }

    /**
     * One entry of the divergent log.
     *
     * @param index of the entry
     * @param timeMicros the returned leader's time, epoch microseconds
     * @param deletes whether it deleted the resource; else it wrote it
     */
    public record Change(long index, long timeMicros, boolean deletes) {}

    /** Returns the returned site's version or, if it was deleted, the base; used for the name and type. */
    public Optional<Resource> lastKnown() {
        return theirs.or(() -> base);
    }
}
