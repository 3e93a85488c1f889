package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.standard.Epoch;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The changes that a site, returned after a forced failover, had acknowledged after the logs diverged. {@link DivergenceDetector}
 * computes it at each returned member, and the surviving lineage keeps that of the member with the longest log.
 *
 * @param lineage the divergent lineage
 * @param epoch its newest epoch
 * @param forkIndex its last entry that was taken over; -1 if it was an independent branch
 * @param members the nodes that have handed over their changes
 * @param lastTerm the term of its last entry
 * @param lastIndex the index of its last entry
 * @param resources sorted by id
 * @param jobs sorted by id
 * @param notes its audit notes, oldest first
 * @param timeMicros the leader's time when the report was received
 * @param signature the operator's sign-off
 */
public record DivergenceReport(
        UUID lineage,
        Epoch epoch,
        long forkIndex,
        SortedSet<String> members,
        long lastTerm,
        long lastIndex,
        List<DivergentResource> resources,
        List<DivergentJob> jobs,
        List<AuditRecord> notes,
        long timeMicros,
        Optional<Signature> signature) {
    public DivergenceReport {
        members = Collections.unmodifiableSortedSet(new TreeSet<>(members));
        resources = List.copyOf(resources);
        jobs = List.copyOf(jobs);
        notes = List.copyOf(notes);
    }

    /**
     * An operator's sign-off.
     *
     * @param timeMicros the leader's time
     */
    public record Signature(String who, long timeMicros, String reason) {}

    /** Whether an operator must review the report: a resource diverged, or a piece is corrupt. */
    public boolean needsSignature() {
        return !resources.isEmpty() || jobs.stream().anyMatch(j -> j.fate() == DivergentJob.Fate.CORRUPTION);
    }

    /** Whether the report still awaits a signature, and so blocks a switchover. */
    public boolean isOpen() {
        return needsSignature() && signature.isEmpty();
    }

    /** The bytes, as in {@code cluster.proto}. */
    public ByteString toBytes() {
        return DivergenceCodec.report(this).toByteString();
    }

    /**
     * Reads {@link #toBytes()}.
     *
     * @throws io.holdfast.standard.FormatException when they are damaged
     */
    public static DivergenceReport parse(ByteString bytes) {
        return DivergenceCodec.report(bytes);
    }

    /** Merges in another member's report of the same lineage; the longer log wins. New findings void the signature. */
    DivergenceReport merge(DivergenceReport other) {
        TreeSet<String> all = new TreeSet<>(members);
        all.addAll(other.members);
        boolean longer = other.lastTerm != lastTerm ? other.lastTerm > lastTerm : other.lastIndex > lastIndex;
        DivergenceReport winner = longer ? other : this;
        boolean changed = longer && !other.resources.equals(resources) || longer && !other.jobs.equals(jobs);
        return winner.copy(all, changed ? other.timeMicros : timeMicros, changed ? Optional.empty() : signature);
    }

    /** Returns a copy with the given members, which are empty while their jobs are still being sent. */
    public DivergenceReport withMembers(Set<String> newMembers) {
        return copy(new TreeSet<>(newMembers), timeMicros, signature);
    }

    DivergenceReport withTime(long micros) {
        return copy(members, micros, signature);
    }

    DivergenceReport withSignature(Signature by) {
        return copy(members, timeMicros, Optional.of(by));
    }

    private DivergenceReport copy(SortedSet<String> newMembers, long micros, Optional<Signature> newSignature) {
        return new DivergenceReport(
                lineage,
                epoch,
                forkIndex,
                newMembers,
                lastTerm,
                lastIndex,
                resources,
                jobs,
                notes,
                micros,
                newSignature);
    }
}
