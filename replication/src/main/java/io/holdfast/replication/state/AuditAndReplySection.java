package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.audit;

import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.Deed;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier.Param.Positional;
import io.holdfast.standard.NotedDeed;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/** The audit log, and the replies to the newest operations, kept for retries. */
final class AuditAndReplySection extends ClusterStateSection {
    /** Keyed by sequence number, which keeps counting when old records are dropped. */
    PersistentMap<Long, AuditRecord> auditRecords = PersistentMap.empty();

    long auditDropped;
    AuditChain chain = AuditChain.EMPTY;
    PersistentMap<UUID, CachedReply> repliesByOperation = PersistentMap.empty();
    PersistentMap<Ordered, UUID> operationOrder = PersistentMap.empty();

    /** A reply that is cached for retries. */
    record CachedReply(long index, CommandReply reply) {}

    /** Order of operations: by index, and by id where a seed gave many the same index. */
    record Ordered(long index, UUID operation) implements Comparable<Ordered> {
        @Override
        public int compareTo(Ordered other) {
            int byIndex = Long.compare(index, other.index);
            return byIndex != 0 ? byIndex : operation.compareTo(other.operation);
        }
    }

    AuditAndReplySection(StateSections sections) {
        super(sections);
    }

    /** Writes everything except the operations, which are numerous and written separately. */
    @Override
    void write(State.Builder builder) {
        chain.write(builder);
        builder.setAuditDropped(auditDropped);
        auditRecords.values().forEach(a -> builder.addAudit(audit(a)));
    }

    @Override
    void read(State proto) {
        chain = AuditChain.read(proto);
        auditDropped = proto.getAuditDropped();
        if (auditDropped < 0 || auditDropped > Long.MAX_VALUE / 2) {
            throw new FormatException("audit records that are kept no more", "" + auditDropped, "a count");
        }
        long sequence = auditDropped;
        for (var a : proto.getAuditList()) {
            auditRecords = auditRecords.with(sequence++, audit(a));
        }
    }

    CommandReply add(AuditRecord record) {
        sections.emit(new StateChangeEvent.Noted(record));
        auditRecords = auditRecords.with(auditDropped + auditRecords.size(), record);
        if (auditRecords.size() > ClusterState.MAX_AUDIT_RECORDS) {
            auditRecords = auditRecords.without(auditRecords.iterator().next().getKey());
            auditDropped++;
        }
        return new Done(0);
    }

    /** Records an event that no user requested. It is also appended to the audit chain, once that has begun. */
    void recordEvent(String action, AuditRecord record) {
        add(record);
        if (chain.size() > 0) {
            appendToChain(action, record, record.timeMicros());
        }
    }

    /** Appends a restore's outcome to the chain, which already has its request. Omits the job's message, which may name files. */
    void recordRestoreEnd(JobRecord job, long nowMicros) {
        if (chain.size() > 0) {
            boolean dry =
                    job.job().pairs().stream().anyMatch(p -> p.output().params().contains(new Positional("dry-run")));
            String client = sections.resources
                    .byId
                    .get(job.client())
                    .map(c -> c.resource().name())
                    .orElse(job.client().toString());
            Deed deed = new Deed(
                    "system",
                    dry ? "end dry run" : "end restore",
                    client,
                    job.state().isComplete() ? Deed.Result.DONE : Deed.Result.FAILED,
                    "job %s; %s; %s files"
                            .formatted(job.id(), job.state(), job.totals().files()));
            chain = chain.append(deed, nowMicros, nowMicros, sections.site.epoch);
        }
    }

    private void appendToChain(String action, AuditRecord note, long nowMicros) {
        // The id of a lineage tells an auditor nothing.
        boolean ofLineage = sections.site.epochs.stream()
                .anyMatch(e -> e.change().lineage().toString().equals(note.subject()));
        Deed deed = new Deed(note.who(), action, ofLineage ? "" : note.subject(), Deed.Result.DONE, note.what());
        chain = chain.append(deed, note.timeMicros(), nowMicros, sections.site.epoch);
    }

    CommandReply appendDeeds(StateCommand.DeedsNoted command, long nowMicros) {
        if (sections.site.pendingSwitchover != null) {
            return refused(
                    CommandReply.Code.DRAINING, "Deeds wait while a switchover is under way.", "They enter after it.");
        }
        if (chain.size() == 0) {
            Set<String> seen = new HashSet<>(); // an epoch is noted again by the lineage that it opens
            for (AuditRecord earlier : auditRecords
                    .values()
                    .skip(Math.max(0, auditRecords.size() - AuditEntry.PART))
                    .toList()) {
                if (seen.add(earlier.who() + earlier.what() + earlier.subject())
                        || !earlier.what().startsWith("epoch ")) {
                    appendToChain("earlier note", earlier, nowMicros);
                }
            }
        }
        for (NotedDeed deed : command.deeds()) {
            chain = chain.append(deed, command.carried() ? command.node() : "", nowMicros, sections.site.epoch);
        }
        return new Done(0);
    }

    void cacheReply(UUID operation, long index, CommandReply reply) {
        repliesByOperation = repliesByOperation.with(operation, new CachedReply(index, reply));
        operationOrder = operationOrder.with(new Ordered(index, operation), operation);
        while (!operationOrder.isEmpty()) {
            Ordered oldest = operationOrder.iterator().next().getKey();
            if (oldest.index() > index - ClusterState.REPLY_CACHE_ENTRIES) {
                return;
            }
            operationOrder = operationOrder.without(oldest);
            repliesByOperation = repliesByOperation.without(oldest.operation());
        }
    }
}
