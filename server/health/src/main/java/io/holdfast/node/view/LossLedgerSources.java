package io.holdfast.node.view;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.LossLedgerView.SourcePoint;
import io.holdfast.node.api.Moment;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.ContinuousPlanner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.WalSource;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Says, for the loss ledger, which moment of each source has survived its site. Pure. */
public final class LossLedgerSources {
    private LossLedgerSources() {}

    /** @param lossMicros backups that were protected after this time do not count */
    public static List<SourcePoint> before(ClusterState state, long lossMicros) {
        return StateQueries.of(state).clients().stream()
                .filter(client -> !client.view().retired())
                .flatMap(client -> FoundGuests.expand(
                                state, client, client.view().allSources())
                        .stream()
                        .map(source -> point(state, client, source, lossMicros)))
                .sorted(SourcePoint.OLDEST_FIRST)
                .toList();
    }

    private static SourcePoint point(ClusterState state, StateQueries.Client client, String source, long lossMicros) {
        List<JobRecord> jobs = state.jobsOf(client.id()).stream()
                .filter(job -> job.openedMicros() <= lossMicros && !job.isExpired())
                .toList();
        Predicate<JobRecord> wasSafe = job -> job.isProtected() && job.protectedMicros() <= lossMicros;
        Stream<Long> times = backups(
                        state,
                        jobs,
                        wasSafe.and(JobRecord::isLiveBackup),
                        BackupQuery.UNDATED.containing(source),
                        source)
                .map(BackupFacts::timeMicros);
        boolean mayReachFurther = ContinuousPlanner.sourcesOf(state, client).contains(source);
        if (mayReachFurther) {
            // The last checkpoint that had arrived is listed after the failover. A returned site adds later ones.
            boolean hasReturned =
                    state.divergenceReports().stream().anyMatch(report -> report.timeMicros() > lossMicros);
            Predicate<JobRecord> isAdopted = job -> job.recovered()
                    && !hasReturned
                    && job.epoch().site() != state.epoch().site();
            List<JobRecord> shippers = jobs.stream()
                    .filter(job -> ClusterHistory.follows(job, source))
                    .toList();
            times = Stream.concat(
                    times,
                    backups(
                                    state,
                                    shippers,
                                    wasSafe.or(isAdopted),
                                    BackupQuery.UNDATED
                                            .containing(WalSource.of(source))
                                            .continuous(),
                                    source)
                            .map(wal -> Micros.of(Continuous.coveredUntil(wal.fields()))));
            mayReachFurther = shippers.stream()
                    .filter(isAdopted)
                    .noneMatch(last -> shippers.stream().allMatch(job -> job.openedMicros() <= last.openedMicros()));
        }
        return new SourcePoint(
                client.name(),
                source,
                times.max(Comparator.naturalOrder()).map(Moment::of).orElse(null),
                mayReachFurther);
    }

    private static Stream<BackupFacts> backups(
            ClusterState state, List<JobRecord> jobs, Predicate<JobRecord> filter, BackupQuery query, String source) {
        return jobs.stream()
                .filter(filter)
                .flatMap(job -> job.row().stream())
                .map(row -> BackupFactsReader.of(state, row))
                .filter(backup ->
                        query.clean().allows(backup) && !backup.lacks().contains(source));
    }
}
