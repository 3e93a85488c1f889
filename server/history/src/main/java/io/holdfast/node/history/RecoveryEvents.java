package io.holdfast.node.history;

import io.holdfast.node.api.Measure;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryEvent.Kind;
import io.holdfast.node.api.RecoveryEvent.Result;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.client.RehearsalReports;
import io.holdfast.node.plans.RunEvidence;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.state.Objectives;
import io.holdfast.node.state.SiteChanges;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.node.view.LossLedgerSources;
import io.holdfast.replication.state.AuditRecord;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.PendingSwitchover;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the tests, rehearsals, changes of site and runs that the cluster state still has. Pure.
 *
 * @param backups finds a backup that the cluster state lacks, by its id
 */
record RecoveryEvents(StateQueries queries, long nowMicros, Function<UUID, Optional<CatalogRecord>> backups) {
    /** Later, backups have expired, and the cluster state no longer tells what a loss would have cost. */
    private static final Duration MAX_AGE_OF_LEDGER = Duration.ofHours(1);

    /** Measures only the events that are wanted, by their id. */
    Stream<RecoveryEvent> find(Predicate<UUID> isWanted) {
        Stream<RecoveryEvent> runs = RunStore.all(queries.state()).stream()
                .map(RunStore.Stored::run)
                .filter(run -> run.state().hasEnded() && !run.request().dryRun() && isWanted.test(run.id()))
                .map(run -> new RunEvidence(queries, run, backups).event());
        Stream<RecoveryEvent> rehearsals = StateResources.all(queries.state(), Resource.Type.REHEARSAL)
                .filter(report -> isWanted.test(report.id()))
                .flatMap(report ->
                        RehearsalReports.parseReport(report).map(view -> rehearsal(report.id(), view)).stream());
        Stream<RecoveryEvent> changes = SiteChanges.of(queries.state()).stream()
                .filter(change -> isWanted.test(idOf(change)))
                .map(change -> change.change().kind().isFailover() ? failover(change) : switchover(change));
        return Stream.of(runs, rehearsals, changes).flatMap(events -> events);
    }

    private static UUID idOf(EpochRecord record) {
        return StateQueries.idOf(
                "epoch " + record.change().epoch() + " in " + record.change().lineage());
    }

    private RecoveryEvent rehearsal(UUID id, RehearsalView report) {
        return new RecoveryEvent(
                id,
                Kind.REHEARSAL,
                null,
                report.site(),
                "",
                report.started(),
                report.seconds(),
                switch (report.verdict()) {
                    case PASSED -> Result.COMPLETE;
                    case GAPS -> Result.WARNINGS;
                    case FAILED -> Result.FAILED;
                },
                null,
                sourcesAt(report.started().micros(), Optional.of(report.started())),
                0,
                Stream.concat(report.problems().stream(), report.gaps().stream())
                        .toList());
    }

    private RecoveryEvent failover(EpochRecord record) {
        Optional<Moment> contact = SiteChanges.lastContact(record);
        return change(
                record,
                Kind.FAILOVER,
                record.change().operator(),
                record.timeMicros(),
                contact.map(Moment::micros),
                sourcesAt(record.timeMicros(), contact));
    }

    private RecoveryEvent switchover(EpochRecord record) {
        // The epoch's own operator is the node that has completed it.
        Optional<AuditRecord> began = queries.state().audit().reversed().stream()
                .filter(note -> note.epoch().compareTo(record.change().epoch()) < 0)
                .filter(note -> note.what().startsWith(PendingSwitchover.BEGIN_NOTE))
                .findFirst();
        Optional<Long> since = began.map(AuditRecord::timeMicros);
        String by = began.map(AuditRecord::who).orElse(record.change().operator());
        return change(record, Kind.SWITCHOVER, by, since.orElse(record.timeMicros()), since, List.of());
    }

    private static RecoveryEvent change(
            EpochRecord record,
            Kind kind,
            String by,
            long micros,
            Optional<Long> since,
            List<RecoveryEvent.Source> sources) {
        return new RecoveryEvent(
                idOf(record),
                kind,
                null,
                record.change().epoch().site().word(),
                by,
                Moment.of(micros),
                since.map(from -> Measure.secondsBetween(from, record.timeMicros()))
                        .orElse(null),
                Result.COMPLETE,
                SiteChanges.lastContact(record).orElse(null),
                sources,
                0,
                List.of());
    }

    /** What both sites had at a time, against the moment of the loss. */
    private List<RecoveryEvent.Source> sourcesAt(long micros, Optional<Moment> loss) {
        if (nowMicros - micros > Micros.of(MAX_AGE_OF_LEDGER)) {
            return List.of();
        }
        return LossLedgerSources.before(queries.state(), micros).stream()
                .flatMap(point -> {
                    UUID client = queries.client(point.clientName()).id();
                    Optional<Double> lost = Optional.ofNullable(point.asOf())
                            .flatMap(data -> loss.map(at -> Measure.secondsBetween(data.micros(), at.micros())));
                    return BackupStartTimes.addedMicros(client) > micros
                            ? Stream.empty()
                            : Stream.of(new RecoveryEvent.Source(
                                    point.clientName(),
                                    point.source(),
                                    RecoveryEvent.Fate.BACKED_UP,
                                    point.asOf(),
                                    Measure.of(
                                            lost,
                                            point.shipsWal(),
                                            Objectives.of(queries, client).rpo()),
                                    null));
                })
                .toList();
    }
}
