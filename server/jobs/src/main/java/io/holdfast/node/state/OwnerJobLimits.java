package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** How many jobs the owners of a client may start. Pure. */
public final class OwnerJobLimits {
    /** Per client in 24 hours. Under a policy that keeps a fixed number of backups, each new backup expires an old one. */
    private static final int MAX_BACKUPS_PER_DAY = 3;

    /** Per client in 24 hours, whatever the outcome, because the cluster state keeps a limited number of jobs. */
    public static final int MAX_JOBS_PER_DAY = 60;

    private OwnerJobLimits() {}

    /**
     * Returns why one more job would be refused, if so.
     *
     * @param others the client's jobs
     * @param kind {@code backup} or {@code restore}
     */
    public static Optional<ApiException> refusal(String client, List<JobRecord> others, String kind, Instant now) {
        if (others.stream()
                .anyMatch(job -> job.state() == JobState.OPEN && job.kind().equals(kind) && !job.isContinuous())) {
            return Optional.of(
                    ApiException.refused("A " + kind + " of " + client + " is running", "Wait until it has ended"));
        }
        long since = Micros.of(now.minus(Duration.ofDays(1)));
        List<JobRecord> today = others.stream()
                .filter(job -> job.openedMicros() > since && ClientOwnership.isOwnerJob(job))
                .toList();
        if (kind.equals("backup")
                && today.stream().filter(job -> job.row().isPresent()).count() >= MAX_BACKUPS_PER_DAY) {
            return exceeded(
                    "%s was backed up %s times by its owners within a day".formatted(client, MAX_BACKUPS_PER_DAY));
        }
        return today.size() >= MAX_JOBS_PER_DAY
                ? exceeded("The owners of %s have started %s jobs within a day".formatted(client, MAX_JOBS_PER_DAY))
                : Optional.empty();
    }

    private static Optional<ApiException> exceeded(String limit) {
        return Optional.of(ApiException.refused(limit, "For more, ask the backup team"));
    }
}
