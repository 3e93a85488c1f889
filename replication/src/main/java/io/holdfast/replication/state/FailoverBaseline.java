package io.holdfast.replication.state;

import io.holdfast.standard.Epoch;
import java.util.Optional;

/**
 * A forced failover, with the previous value of each resource written since: the base for a conflict report. Resources not
 * listed are unchanged since the failover.
 *
 * @param epoch the epoch that the failover opened
 * @param base by resource id; empty if the resource did not exist. Only the newest baseline grows, on each first write of a
 *     resource
 */
record FailoverBaseline(Epoch epoch, PersistentMap<java.util.UUID, Optional<VersionedResource>> base) {
    /** Returns a baseline that includes the resource's current value, unless it already has an earlier one. */
    FailoverBaseline withBase(java.util.UUID id, Optional<VersionedResource> current) {
        return base.containsKey(id) ? this : new FailoverBaseline(epoch, base.with(id, current));
    }
}
