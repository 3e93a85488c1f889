package io.holdfast.node.server;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.AuditRecord;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateChangeEvent;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs cluster events as text: job outcomes, resource changes and operator actions. All nodes log the same events. */
public final class ClusterEventLogger implements RaftHostEventListener {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterEventLogger.class);
    private static final int MAX_MESSAGE_CHARS = 500;

    private final long startMicros;

    /** Logs only new events, not those replayed from disk at startup. */
    public ClusterEventLogger(InstantSource clock) {
        this.startMicros = Micros.now(clock);
    }

    @Override
    public void changed(UUID lineage, ClusterState state, long timeMicros, List<StateChangeEvent> events) {
        if (timeMicros >= startMicros) {
            StateQueries queries = StateQueries.of(state);
            events.forEach(event -> describe(queries, event).ifPresent(LOG::info));
        }
    }

    /** Returns the log line for an event, or empty if it would be redundant. */
    static Optional<String> describe(StateQueries queries, StateChangeEvent event) {
        return switch (event) {
            // Written every second during a group restore. The leader logs the outcome.
            case StateChangeEvent.ResourceWritten e
            when e.after().type() == Resource.Type.GROUP_RESTORE || e.after().type() == Resource.Type.PLAN_RUN ->
                Optional.empty();
            case StateChangeEvent.ResourceRemoved e
            when e.resource().type() == Resource.Type.GROUP_RESTORE
                    || e.resource().type() == Resource.Type.PLAN_RUN -> Optional.empty();
            case StateChangeEvent.ResourceWritten e ->
                Optional.of(name(e.after())
                        + (e.before().isEmpty()
                                ? " is new"
                                : e.before().get().equals(e.after()) ? " was written again" : " was changed"));
            case StateChangeEvent.ResourceRemoved e -> Optional.of(name(e.resource()) + " was removed");
            case StateChangeEvent.JobChanged e -> describeJob(queries, e.before(), e.after());
            case StateChangeEvent.ReplicationChanged e ->
                Optional.of("Replication is %s, and was %s"
                        .formatted(e.after().mode(), e.before().mode()));
            case StateChangeEvent.Noted e -> Optional.of(describeAudit(queries, e.record()));
        };
    }

    private static String name(Resource resource) {
        return capitalize(resource.type().word()) + " " + LogSanitizer.of(resource.name());
    }

    private static String capitalize(String word) {
        return word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
    }

    private static Optional<String> describeJob(StateQueries queries, Optional<JobRecord> before, JobRecord job) {
        String jobTitle = job.isContinuous() ? "Continuous backup" : capitalize(job.kind());
        String clientName =
                queries.client(job.client()).map(c -> LogSanitizer.of(c.name())).orElse("client " + job.client());
        String what = jobTitle + " of " + clientName;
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
        String message = LogSanitizer.of(job.message(), MAX_MESSAGE_CHARS);
        String messageSuffix = message.isEmpty() ? "" : " (" + message + ")";
        if (!job.state().isComplete()) {
            return messageSuffix;
        }
        long bytes = job.row().isPresent()
                ? job.totals().sourceBytes()
                : job.totals().bytesRead();
        return ", %s files, %s%s".formatted(job.totals().files(), Sizes.of(bytes), messageSuffix);
    }

    private static String describeAudit(StateQueries queries, AuditRecord record) {
        String subject = queries.withDisplayNames(record.subject());
        return LogSanitizer.of(record.who() + ": " + record.what(), MAX_MESSAGE_CHARS)
                + (subject.isEmpty() ? "" : " [" + LogSanitizer.of(subject) + "]");
    }
}
