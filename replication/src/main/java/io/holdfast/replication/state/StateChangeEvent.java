package io.holdfast.replication.state;

import io.holdfast.standard.Resource;
import java.util.Optional;

/** A change that a log entry has made to the cluster state. Listeners use these events instead of comparing states. */
public sealed interface StateChangeEvent {
    /** A resource was created or updated. */
    record ResourceWritten(Optional<Resource> before, Resource after) implements StateChangeEvent {}

    /** A resource was deleted. */
    record ResourceRemoved(Resource resource) implements StateChangeEvent {}

    /** A job started, ended, was resumed, or changed its protection level. */
    record JobChanged(Optional<JobRecord> before, JobRecord after) implements StateChangeEvent {}

    /** The replication status changed. */
    record ReplicationChanged(ReplicationStatus before, ReplicationStatus after) implements StateChangeEvent {}

    /** An audit note was added, for an epoch change or an operator's action. */
    record Noted(AuditRecord record) implements StateChangeEvent {}
}
