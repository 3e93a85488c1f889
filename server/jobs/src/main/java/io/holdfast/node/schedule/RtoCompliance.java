package io.holdfast.node.schedule;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobTotals;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Whether a client meets its policy's RTO, by the estimated time to restore its newest good backup. The estimate is scaled from the
 * newest actual restore that wrote at least a tenth of the data. Restores to another client are ignored, since that client's agent
 * controls the reported size and duration. Pure.
 *
 * @param target the policy's RTO
 * @param measured the estimate; empty if there was no such restore
 */
public record RtoCompliance(Duration target, Optional<Measured> measured) {
    /** A restore of less than a tenth of the data is dominated by start-up time. */
    private static final int MAX_SIZE_RATIO = 10;

    /** Caches the measurements until the job list changes. */
    private static final DerivedValueCache.Key<Map<UUID, Measured>> CACHE_KEY =
            new DerivedValueCache.Key<>();

    /**
     * An estimate based on one restore.
     *
     * @param duration how long a full restore would take
     * @param atMicros when the measured restore began
     */
    public record Measured(Duration duration, long atMicros) {}

    /** Returns the compliance of each client whose policy has an RTO. */
    public static Map<UUID, RtoCompliance> byClient(StateQueries queries) {
        Map<UUID, Duration> targets = new HashMap<>();
        for (Client client : queries.clients()) {
            target(queries, client).ifPresent(target -> targets.put(client.id(), target));
        }
        if (targets.isEmpty()) {
            return Map.of();
        }
        Map<UUID, Measured> measured = measurements(queries);
        Map<UUID, RtoCompliance> times = new HashMap<>();
        targets.forEach((client, target) ->
                times.put(
                        client,
                        new RtoCompliance(target, Optional.ofNullable(measured.get(client)))));
        return times;
    }

    /** Returns the estimate for each client with a suitable restore in the cluster state, whatever its policy. */
    public static Map<UUID, Measured> measurements(StateQueries queries) {
        return queries.state().restores().isEmpty()
                ? Map.of()
                : queries.state().jobs().derived().get(CACHE_KEY, () -> measure(queries.state()));
    }

    private static Map<UUID, Measured> measure(ClusterState state) {
        Map<UUID, Measured> all = new HashMap<>();
        for (JobRecord restore : state.restores()) {
            JobPlanner.pieceOf(restore.job())
                    .flatMap(piece -> JobPlanner.findBackupJob(state, piece))
                    .filter(read -> read.isGoodBackup() && read.client().equals(restore.client()))
                    .flatMap(read ->
                            state.jobsOf(read.client()).stream()
                                    .filter(JobRecord::isGoodBackup)
                                    .findFirst())
                    .filter(newest -> isRepresentative(restore, newest))
                    .ifPresent(newest ->
                            all.merge(
                                    newest.client(),
                                    extrapolate(restore, newest),
                                    RtoCompliance::later));
        }
        return Map.copyOf(all);
    }

    private static Optional<Duration> target(StateQueries queries, Client client) {
        try {
            return client.view().retired() ? Optional.empty() : queries.policy(client).rto();
        } catch (ApiException e) {
            return Optional.empty(); // its group or policy is gone, which is reported elsewhere
        }
    }

    private static Measured later(Measured a, Measured b) {
        return a.atMicros() > b.atMicros() ? a : b;
    }

    private static boolean isRepresentative(JobRecord restore, JobRecord backup) {
        return restore.state().isComplete()
                && restore.totals().bytesRead() > 0
                && !JobPlanner.isDryRun(restore.job())
                && restore.totals().bytesRead() >= backup.totals().sourceBytes() / MAX_SIZE_RATIO;
    }

    /** Scales by bytes or by file count, whichever ratio is larger, since either can dominate the time. */
    private static Measured extrapolate(JobRecord restore, JobRecord backup) {
        JobTotals wrote = restore.totals();
        JobTotals all = backup.totals();
        double times =
                Math.max(
                        (double) all.sourceBytes() / wrote.bytesRead(),
                        wrote.files() == 0 ? 0 : (double) all.files() / wrote.files());

        return new Measured(
                Duration.ofMillis(Math.round(restore.workMillis() * times)),
                restore.openedMicros());
    }

    /** Whether a restore is known to take longer than the policy allows. */
    public boolean isMissed() {
        return measured.filter(m -> m.duration().compareTo(target) > 0).isPresent();
    }
}
