package io.holdfast.chaos.bench;

import io.holdfast.node.api.JobView;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/** Timing statistics of a {@link ClientFleet}'s jobs, from the cluster state. Pure. */
record FleetJobStats(List<JobView> all) {
    FleetJobStats {
        all = all.stream()
                .sorted(Comparator.comparingLong(job -> job.started().micros()))
                .toList();
    }

    FleetJobStats since(long micros) {
        return new FleetJobStats(
                all.stream().filter(job -> job.started().micros() >= micros).toList());
    }

    FleetJobStats good() {
        return new FleetJobStats(
                all.stream().filter(job -> job.state().succeeded()).toList());
    }

    FleetJobStats critical(boolean wanted) {
        return new FleetJobStats(all.stream()
                .filter(job -> ClientFleet.isCritical(client(job)) == wanted)
                .toList());
    }

    private static int client(JobView job) {
        return ClientFleet.number(job.clientName());
    }

    long clients() {
        return all.stream().map(JobView::client).distinct().count();
    }

    long lastEnd() {
        return all.stream().mapToLong(FleetJobStats::end).max().orElse(0);
    }

    private static long end(JobView job) {
        return job.ended() == null ? Long.MAX_VALUE : job.ended().micros();
    }

    /** The most that were open at once among the clients that have the same {@code lane}. */
    int mostAtOnce(IntUnaryOperator lane) {
        return all.stream().collect(Collectors.groupingBy(job -> lane.applyAsInt(client(job)))).values().stream()
                .mapToInt(FleetJobStats::mostAtOnce)
                .max()
                .orElse(0);
    }

    private static int mostAtOnce(List<JobView> jobs) {
        Map<Long, Integer> changes = new TreeMap<>();
        for (JobView job : jobs) {
            changes.merge(job.started().micros(), 1, Integer::sum);
            changes.merge(end(job), -1, Integer::sum);
        }
        int open = 0;
        int most = 0;
        for (int change : changes.values()) {
            open += change;
            most = Math.max(most, open);
        }
        return most;
    }

    /** How many others began before the last critical client did. */
    int aheadOfCritical() {
        List<JobView> critical = critical(true).all;
        return critical.isEmpty() ? 0 : all.indexOf(critical.getLast()) + 1 - critical.size();
    }

    /** The share of the large owner in the first so many backups, in percent. */
    double shareOfLargeOwner(ClientFleet fleet, int first) {
        return 100.0
                * all.stream()
                        .limit(first)
                        .filter(job -> fleet.owner(client(job)) == 0)
                        .count()
                / first;
    }
}
