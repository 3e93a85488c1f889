package io.holdfast.replication.state;

import io.holdfast.standard.Resource;
import java.util.Optional;

/**
 * A change that a log entry has made to the cluster state. Whoever shows, logs or passes on what happens is told these, and
 * compares no states.
 */
public sealed interface StateChangeEvent {
    /** A resource is new, or another version of it. */
    record ResourceWritten(Optional<Resource> before, Resource now) implements StateChangeEvent {}

    /** A resource is gone. */
    record ResourceRemoved(Resource was) implements StateChangeEvent {}

    /** A job began, ended, was gone on with, or became of another safety. */
    record JobChanged(Optional<JobRecord> before, JobRecord now) implements StateChangeEvent {}

    /** Replication stands otherwise. */
    record ReplicationChanged(ReplicationStatus before, ReplicationStatus now)
            implements StateChangeEvent {}

    /** Something stands in the audit log now: each change of epoch, and what operators did. */
    record Noted(AuditRecord record) implements StateChangeEvent {}
}
