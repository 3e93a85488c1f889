package io.holdfast.replication.state;

import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Refused;

/**
 * One section of a {@link ClusterState}: its fields, their commands and their serialization. Field values are immutable; fields are
 * reassigned only in a private copy while the next state is built. Add a new field to {@link #write} and {@link #read} as well.
 */
abstract class ClusterStateSection implements Cloneable {
    /** All sections of the state to which this one belongs. */
    StateSections sections;

    ClusterStateSection(StateSections sections) {
        this.sections = sections;
    }

    /** Returns a shallow copy of a section that belongs to {@code into}. */
    @SuppressWarnings("unchecked") // a clone is of the same class
    static <S extends ClusterStateSection> S copy(S section, StateSections into) {
        try {
            S copy = (S) section.clone();
            copy.sections = into;
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException("every section can be cloned", e);
        }
    }

    /** Serializes this section's fields. */
    abstract void write(State.Builder builder);

    /** Reads the fields that {@link #write} wrote. */
    abstract void read(State proto);

    final Refused refused(Code code, String message, String advice) {
        return new Refused(code, message, advice, sections.site.epoch);
    }

    /** Records an event that can occur without a user's request, and so must enter the {@link AuditChain} from here. */
    final void recordEvent(String action, long nowMicros, String who, String what, String subject) {
        sections.journal.recordEvent(action, new AuditRecord(nowMicros, sections.site.epoch, who, what, subject));
    }

    /** Records a note for the nodes' logs only; the request behind it is already in the audit log. */
    final void recordNote(long nowMicros, String who, String what, String subject) {
        sections.journal.add(new AuditRecord(nowMicros, sections.site.epoch, who, what, subject));
    }
}
