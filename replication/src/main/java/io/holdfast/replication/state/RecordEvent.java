package io.holdfast.replication.state;

import io.holdfast.standard.Resource;
import java.util.Optional;

/**
 * What an entry of the log has changed in the record. Whoever shows, logs or passes on what happens is told these, and
 * compares no states.
 */
public sealed interface RecordEvent {
    /** A resource is new, or another version of it. */
    record ResourceWritten(Optional<Resource> before, Resource now) implements RecordEvent {}

    /** A resource is gone. */
    record ResourceRemoved(Resource was) implements RecordEvent {}

    /** A job began, ended, was gone on with, or became of another safety. */
    record JobChanged(Optional<JobRecord> before, JobRecord now) implements RecordEvent {}

    /** Replication stands otherwise. */
    record ReplicationChanged(ReplState before, ReplState now) implements RecordEvent {}

    /** Something stands in the audit log now: each change of epoch, and what operators did. */
    record Noted(AuditRecord record) implements RecordEvent {}
}
