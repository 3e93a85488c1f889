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
    PersistentMap<Long, AuditRecord> audit = PersistentMap.empty();

    long auditDropped;
    AuditChain chain = AuditChain.EMPTY;
    PersistentMap<UUID, CachedReply> operations = PersistentMap.empty();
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

    AuditAndReplySection(StateSections all) {
        super(all);
    }

    /** Writes everything except the operations, which are numerous and written separately. */
    @Override
    void write(State.Builder b) {
        chain.write(b);
        b.setAuditDropped(auditDropped);
        audit.values().forEach(a -> b.addAudit(audit(a)));
    }

    @Override
    void read(State p) {
        chain = AuditChain.read(p);
        auditDropped = p.getAuditDropped();
        if (auditDropped < 0 || auditDropped > Long.MAX_VALUE / 2) {
            throw new FormatException(
                    "audit records that are kept no more", "" + auditDropped, 0, "a count");
        }
        long sequence = auditDropped;
        for (var a : p.getAuditList()) {
            audit = audit.with(sequence++, audit(a));
        }
    }

    CommandReply add(AuditRecord record) {
        all.tell(new StateChangeEvent.Noted(record));
        audit = audit.with(auditDropped + audit.size(), record);
        if (audit.size() > ClusterState.MAX_AUDIT) {
            audit = audit.without(audit.iterator().next().getKey());
            auditDropped++;
        }
        return new Done(0);
    }

    /** Records an event that no user requested. It is also appended to the audit chain, once that has begun. */
    void event(String action, AuditRecord record) {
        add(record);
        if (chain.size() > 0) {
            chain(action, record, record.timeMicros());
        }
    }

    /** Appends a restore's outcome to the chain, which already has its request. Omits the job's message, which may name files. */
    void restoreEnded(JobRecord job, long now) {
        if (chain.size() > 0) {
            boolean dry =
                    job.job().pairs().stream()
                            .anyMatch(p -> p.output().params().contains(new Positional("dry-run")));
            String client =
                    all.resources
                            .byId
                            .get(job.client())
                            .map(c -> c.resource().name())
                            .orElse(job.client().toString());
            Deed deed =
                    new Deed(
                            "system",
                            dry ? "end dry run" : "end restore",
                            client,
                            job.state().isComplete() ? Deed.Result.DONE : Deed.Result.FAILED,
                            "job "
                                    + job.id()
                                    + "; "
                                    + job.state()
                                    + "; "
                                    + job.totals().files()
                                    + " files");
            chain = chain.with(deed, now, now, all.site.epoch);
        }
    }

    private void chain(String action, AuditRecord note, long now) {
        // The id of a lineage tells an auditor nothing.
        boolean ofLineage =
                all.site.epochs.stream()
                        .anyMatch(e -> e.change().lineage().toString().equals(note.subject()));
        Deed deed =
                new Deed(
                        note.who(),
                        action,
                        ofLineage ? "" : note.subject(),
                        Deed.Result.DONE,
                        note.what());
        chain = chain.with(deed, note.timeMicros(), now, all.site.epoch);
    }

    CommandReply enter(StateCommand.DeedsNoted c, long now) {
        if (all.site.draining != null) {
            return refused(
                    CommandReply.Code.DRAINING,
                    "Deeds wait while a switchover is under way.",
                    "They enter after it.");
        }
        if (chain.size() == 0) {
            Set<String> told =
                    new HashSet<>(); // an epoch is noted again by the lineage that it opens
            for (AuditRecord earlier :
                    audit.values().skip(Math.max(0, audit.size() - AuditEntry.PART)).toList()) {
                if (told.add(earlier.who() + earlier.what() + earlier.subject())
                        || !earlier.what().startsWith("epoch ")) {
                    chain("earlier note", earlier, now);
                }
            }
        }
        for (NotedDeed deed : c.deeds()) {
            chain = chain.with(deed, c.carried() ? c.node() : "", now, all.site.epoch);
        }
        return new Done(0);
    }

    void remember(UUID operation, long index, CommandReply reply) {
        operations = operations.with(operation, new CachedReply(index, reply));
        operationOrder = operationOrder.with(new Ordered(index, operation), operation);
        while (!operationOrder.isEmpty()) {
            Ordered oldest = operationOrder.iterator().next().getKey();
            if (oldest.index() > index - ClusterState.REMEMBERED_DISTANCE) {
                return;
            }
            operationOrder = operationOrder.without(oldest);
            operations = operations.without(oldest.operation());
        }
    }
}
