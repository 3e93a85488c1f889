package io.holdfast.node.view;

import io.holdfast.common.OneLine;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.raft.RaftEvents;
import io.holdfast.replication.state.AuditRecord;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.RecordEvent;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes what happens in the cluster into this node's log, in words: each backup and restore with its outcome, each
 * resource that changes, and what operators did. All nodes write the same.
 */
public final class RecordLog implements RaftEvents {
    private static final Logger LOG = LoggerFactory.getLogger(RecordLog.class);
    private static final int MOST_SAID = 500;

    private final long since;

    /** Writes what happens from now on: not again what is read from the disk at the start. */
    public RecordLog(InstantSource clock) {
        this.since = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    @Override
    public void changed(
            UUID lineage, ClusterState state, long timeMicros, List<RecordEvent> events) {
        if (timeMicros >= since) {
            RecordView lookup = RecordView.in(state);
            events.forEach(event -> line(lookup, event).ifPresent(LOG::info));
        }
    }

    /** What an event says to people; empty when it says nothing that another one does not. */
    static Optional<String> line(RecordView lookup, RecordEvent event) {
        return switch (event) {
            // Each second while one runs; the leader tells how it has ended.
            case RecordEvent.ResourceWritten e when e.now().type() == Resource.Type.GROUP_RESTORE ->
                    Optional.empty();
            case RecordEvent.ResourceRemoved e when e.was().type() == Resource.Type.GROUP_RESTORE ->
                    Optional.empty();
            case RecordEvent.ResourceWritten e ->
                    Optional.of(
                            name(e.now())
                                    + (e.before().isEmpty()
                                            ? " is new"
                                            : e.before().get().equals(e.now())
                                                    ? " was written again"
                                                    : " was changed"));
            case RecordEvent.ResourceRemoved e -> Optional.of(name(e.was()) + " was removed");
            case RecordEvent.JobChanged e -> job(lookup, e.before(), e.now());
            case RecordEvent.ReplicationChanged e ->
                    Optional.of(
                            "Replication is " + e.now().mode() + ", and was " + e.before().mode());
            case RecordEvent.Noted e -> Optional.of(noted(lookup, e.record()));
        };
    }

    private static String name(Resource resource) {
        return capital(resource.type().word()) + " " + OneLine.of(resource.name());
    }

    private static String capital(String word) {
        return word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
    }

    private static Optional<String> job(
            RecordView lookup, Optional<JobRecord> before, JobRecord job) {
        String what =
                capital(job.kind())
                        + " of "
                        + lookup.client(job.client())
                                .map(c -> OneLine.of(c.view().name()))
                                .orElse("client " + job.client());
        if (before.map(JobRecord::state).orElse(null) != job.state()) {
            return Optional.of(
                    job.state() == JobState.OPEN
                            ? what + " begins: job " + job.id()
                            : what + " is " + job.state() + outcome(job) + ": job " + job.id());
        }
        return job.isProtected() && before.filter(JobRecord::isProtected).isEmpty()
                ? Optional.of(what + " is at the other site, too: job " + job.id())
                : Optional.empty();
    }

    private static String outcome(JobRecord job) {
        String said = OneLine.of(job.message(), MOST_SAID);
        return (job.state().isComplete()
                        ? ", "
                                + job.totals().files()
                                + " files, "
                                + Sizes.of(
                                        job.row().isPresent()
                                                ? job.totals().sourceBytes()
                                                : job.totals().bytesRead())
                        : "")
                + (said.isEmpty() ? "" : " (" + said + ")");
    }

    private static String noted(RecordView lookup, AuditRecord record) {
        String subject = lookup.readable(record.subject());
        return OneLine.of(record.who() + ": " + record.what(), MOST_SAID)
                + (subject.isEmpty() ? "" : " [" + OneLine.of(subject) + "]");
    }
}
