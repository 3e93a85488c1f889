package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.record.RecordView;
import io.holdfast.node.record.RecordView.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * How a client stands to the RPO of its policy: what changed within that time may be lost, and no more. Pure.
 *
 * @param target the policy's RPO
 * @param sinceMicros what changed since then would be lost now: when the newest good backup of its sources began, or, without one,
 *     when the client was added
 * @param greenMicros the same of the backups that are as safe as the policy asks: with {@code dr-data}, at both sites
 * @param takes how long its backups took lately; zero when none is known
 * @param dueMicros when the next one has to begin
 * @param busy whether one is under way
 */
public record RecoveryPoint(
        Duration target,
        long sinceMicros,
        long greenMicros,
        Duration takes,
        long dueMicros,
        boolean busy) {
    /** The newest good backups, of which the slowest counts. */
    private static final int SAMPLES = 3;

    private static final Duration FIRST_AFTER = Duration.ofMinutes(1);
    private static final Duration FIRST_PAUSE = Duration.ofMinutes(5);
    private static final Duration LONGEST_PAUSE = Duration.ofHours(6);

    /** What is known of the backups of a client's own sources; those of other paths hold no target. */
    private static final class History {
        final Duration target;
        final String source;
        final boolean atBothSites;
        final List<JobRecord> ended = new ArrayList<>();
        boolean busy;

        History(Duration target, String source, boolean atBothSites) {
            this.atBothSites = atBothSites;
            this.target = target;
            this.source = source;
        }

        void add(JobRecord job) {
            if (job.state() == JobState.OPEN) {
                busy = true;
            } else if (job.job().pairs().getFirst().input().location().equals(source)) {
                ended.add(job);
            }
        }

        private List<JobRecord> good() {
            return ended.stream()
                    .filter(JobRecord::isGoodBackup)
                    .sorted(Comparator.comparingLong(JobRecord::openedMicros).reversed())
                    .toList();
        }

        /** The slowest of the newest ones. Waiting for the other site does not count: it may be lost for days. */
        private static long takes(List<JobRecord> good) {
            return good.stream()
                    .limit(SAMPLES)
                    .mapToLong(job -> job.endedMicros() - job.openedMicros())
                    .max()
                    .orElse(0);
        }
    }

    /** Of each client whose policy has one. Looks at all jobs once. */
    public static Map<UUID, RecoveryPoint> all(RecordView lookup, long nowMicros) {
        ClusterState state = lookup.state();
        Map<UUID, History> histories = new HashMap<>();
        for (Client client : lookup.clients()) {
            target(lookup, client)
                    .ifPresent(target ->
                            histories.put(
                                    client.id(),
                                    new History(
                                            target,
                                            client.view().sourcePath(),
                                            !lookup.state().hasOneSite()
                                                    && lookup.policy(client).greenAt()
                                                            == PolicyResource.GreenAt.DR_DATA)));
        }
        if (histories.isEmpty()) {
            return Map.of();
        }
        for (JobRecord job : state.jobs()) {
            History history = histories.get(job.client());
            if (history != null
                    && job.kind().equals("backup")
                    && !Moment.isToCome(job.openedMicros(), nowMicros)) {
                history.add(job);
            }
        }
        Map<UUID, RecoveryPoint> points = new HashMap<>();
        histories.forEach((client, history) -> points.put(client, of(client, history)));
        return points;
    }

    private static Optional<Duration> target(RecordView lookup, Client client) {
        try {
            return RecordView.unbacked(client.view(), lookup.state().epoch().site()).isPresent()
                    ? Optional.empty()
                    : Optional.of(lookup.policy(client)).flatMap(PolicyResource::rpo);
        } catch (ApiException e) {
            return Optional.empty(); // its group or policy is gone, which is told elsewhere
        }
    }

    private static RecoveryPoint of(UUID client, History history) {
        List<JobRecord> good = history.good();
        long takes = History.takes(good);
        long target = micros(history.target);
        long added = client.version() == 7 ? Uuid7.epochMillis(client) * 1000 : 0;
        long since = good.isEmpty() ? added : good.getFirst().openedMicros();
        long green =
                good.stream()
                        .filter(job -> !history.atBothSites || job.isProtected())
                        .map(JobRecord::openedMicros)
                        .findFirst()
                        .orElse(added);
        // Twice what it took and more, and a tenth of the target: jobs wait for each other, and for
        // scheduled ones.
        long due =
                good.isEmpty()
                        ? since + micros(FIRST_AFTER)
                        : since + Math.max(0, target - takes * 5 / 2 - target / 10);
        List<JobRecord> failed =
                history.ended.stream()
                        .filter(job -> !job.isGoodBackup() && job.openedMicros() > since)
                        .toList();
        if (!failed.isEmpty()) {
            long pause = micros(FIRST_PAUSE) << Math.min(failed.size() - 1, 10);
            long last = failed.stream().mapToLong(JobRecord::endedMicros).max().orElseThrow();
            due = Math.max(due, last + Math.min(pause, Math.min(target, micros(LONGEST_PAUSE))));
        }
        return new RecoveryPoint(
                history.target,
                since,
                green,
                Duration.of(takes, ChronoUnit.MICROS),
                due,
                history.busy);
    }

    private static long micros(Duration duration) {
        return TimeUnit.MILLISECONDS.toMicros(duration.toMillis());
    }

    /** Whether more would be lost now than the policy allows. */
    public boolean isMissed(long nowMicros) {
        return nowMicros - greenMicros > micros(target);
    }

    /** Whether the newest good backup is too old, wherever it has arrived. */
    public boolean isLate(long nowMicros) {
        return nowMicros - sinceMicros > micros(target);
    }

    /** Whether backups take so long that the target cannot be held, however often they begin. */
    public boolean isTooSlow() {
        return takes.compareTo(target) >= 0;
    }
}
