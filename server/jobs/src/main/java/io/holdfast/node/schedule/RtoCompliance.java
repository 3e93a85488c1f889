package io.holdfast.node.schedule;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.NamedSourcePlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobTotals;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Whether a client meets its policy's RTO, by the estimated time to restore its newest good backup. The estimate is scaled from the
 * newest actual restore that wrote at least a tenth of the data, for files and for dumps apart. Restores to another client are ignored, since that client's agent
 * controls the reported size and duration. Pure.
 *
 * @param target the policy's RTO
 * @param measured the estimate; empty if there was no such restore
 */
public record RtoCompliance(Duration target, Optional<Measured> measured) {
    /** A restore of less than a tenth of the data is dominated by start-up time. */
    private static final int MAX_SIZE_RATIO = 10;

    /** Caches the measurements until the job list changes. */
    private static final DerivedValueCache.Key<Map<UUID, Measured>> CACHE_KEY = new DerivedValueCache.Key<>();

    /**
     * An estimate based on one restore.
     *
     * @param duration how long a full restore would take
     * @param atMicros when the measured restore began
     */
    public record Measured(Duration duration, long atMicros) {
        private Measured plus(Measured other) {
            return new Measured(duration.plus(other.duration), Math.min(atMicros, other.atMicros));
        }
    }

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
                times.put(client, new RtoCompliance(target, Optional.ofNullable(measured.get(client)))));
        return Collections.unmodifiableMap(times);
    }

    /** Returns the estimate for each client with a suitable restore in the cluster state, whatever its policy. */
    public static Map<UUID, Measured> measurements(StateQueries queries) {
        return queries.state().restores().isEmpty()
                ? Map.of()
                : queries.state().jobs().derived().get(CACHE_KEY, () -> measure(queries.state()));
    }

    private static Map<UUID, Measured> measure(ClusterState state) {
        Map<UUID, List<JobRecord>> restoresByClient = state.restores().stream()
                .filter(restore -> isMeasurement(state, restore))
                .collect(Collectors.groupingBy(JobRecord::client));
        Map<UUID, Measured> all = new HashMap<>();
        restoresByClient.forEach((client, restores) -> state.jobsOf(client).stream()
                .filter(JobRecord::isGoodBackup)
                .findFirst()
                .flatMap(newest -> estimate(newest, restores))
                .ifPresent(measured -> all.put(client, measured)));
        return Map.copyOf(all);
    }

    private static boolean isMeasurement(ClusterState state, JobRecord restore) {
        return restore.state().isComplete()
                && restore.totals().bytesRead() > 0
                && !JobPlanner.isDryRun(restore.job())
                && restore.piece()
                        .flatMap(piece -> JobPlanner.findBackupJob(state, piece))
                        .filter(read -> read.isGoodBackup() && read.client().equals(restore.client()))
                        .isPresent();
    }

    /** Dumps and files are restored by different jobs, and the speed of one says nothing of the other. */
    private static Optional<Measured> estimate(JobRecord backup, List<JobRecord> restores) {
        JobTotals all = backup.totals();
        long dumpBytes = NamedSourcePlanner.dumpBytes(backup);
        if (dumpBytes == 0 || dumpBytes >= all.sourceBytes()) {
            return extrapolate(restores.stream(), all.sourceBytes(), dumpBytes == 0 ? all.files() : 0);
        }
        Predicate<JobRecord> loadsDump = restore -> NamedSourcePlanner.loadsDump(restore.job());
        Optional<Measured> files =
                extrapolate(restores.stream().filter(loadsDump.negate()), all.sourceBytes() - dumpBytes, all.files());
        return extrapolate(restores.stream().filter(loadsDump), dumpBytes, 0).flatMap(dumps -> files.map(dumps::plus));
    }

    private static Optional<Duration> target(StateQueries queries, Client client) {
        try {
            return client.view().retired()
                    ? Optional.empty()
                    : queries.policy(client).rto();
        } catch (ApiException e) {
            return Optional.empty(); // its group or policy is gone, which is reported elsewhere
        }
    }

    /** Scales the newest large restore by bytes or by file count, whichever ratio is larger, since either can dominate the time. */
    private static Optional<Measured> extrapolate(Stream<JobRecord> restores, long bytes, long files) {
        return restores.filter(restore -> restore.totals().bytesRead() >= bytes / MAX_SIZE_RATIO)
                .max(Comparator.comparingLong(JobRecord::openedMicros))
                .map(restore -> {
                    JobTotals wrote = restore.totals();
                    double times = Math.max(
                            (double) bytes / wrote.bytesRead(),
                            wrote.files() == 0 ? 0 : (double) files / wrote.files());
                    return new Measured(
                            Duration.ofMillis(Math.round(restore.workMillis() * times)), restore.openedMicros());
                });
    }

    /** Whether a restore is known to take longer than the policy allows. */
    public boolean isMissed() {
        return measured.filter(m -> m.duration().compareTo(target) > 0).isPresent();
    }
}
