package io.holdfast.replication.state;

import io.holdfast.standard.Epoch;
import java.util.Optional;

/**
 * A forced failover, with the previous value of each resource written since: the base for a conflict report. Resources not listed
 * are unchanged since the failover.
 *
 * @param epoch that the change opened
 * @param base by resource id; empty where there was no such resource. Of the newest fork it grows
 *     with each first write of a resource; an older one ends where the next begins
 */
record FailoverBaseline(
        Epoch epoch, PersistentMap<java.util.UUID, Optional<VersionedResource>> base) {
    /** This fork, once a resource is about to be written. */
    FailoverBaseline before(java.util.UUID id, Optional<VersionedResource> now) {
        return base.containsKey(id) ? this : new FailoverBaseline(epoch, base.with(id, now));
    }
}
