package io.holdfast.node.plans;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The backup from which one source is recovered. Pure.
 *
 * @param source the client's source, which for a WAL backup is its {@code pgbase} source
 * @param until the moment up to which WAL is replayed; empty for all of it
 */
record RecoveryPoint(String source, CatalogRecord backup, Optional<Instant> until) {
    private static final Comparator<CatalogRecord> NEWEST_FIRST =
            Comparator.comparingLong(CatalogRecord::backupTimeMicros)
                    .thenComparing(WalSource.BY_EXTENT)
                    .reversed();

    /** The time of the data, in epoch microseconds. */
    long micros() {
        return until.map(Micros::of).orElseGet(() -> microsOf(backup));
    }

    static long microsOf(CatalogRecord backup) {
        return Math.max(
                backup.backupTimeMicros(),
                Moment.at(WalSource.coveredUntil(backup.optional())).micros());
    }

    /**
     * Chooses as a restore would. For a PostgreSQL server, shipped WAL counts.
     *
     * @param backups the client's, in any order
     * @param at the wanted moment; empty for the newest
     */
    static Optional<RecoveryPoint> choose(
            ClusterState state,
            List<CatalogRecord> backups,
            String source,
            BackupQuery query,
            Optional<Instant> at) {
        BackupQuery dated = at.map(moment -> query.until(Micros.of(moment))).orElse(query);
        List<CatalogRecord> sorted = backups.stream().sorted(NEWEST_FIRST).toList();
        Function<CatalogRecord, BackupFacts> facts = row -> BackupFactsReader.of(state, row);
        Optional<CatalogRecord> base =
                dated.containing(source).choose(sorted.stream(), facts).backup();
        Optional<CatalogRecord> wal =
                !WalSource.isBase(source)
                        ? Optional.empty()
                        : dated.containing(WalSource.of(source))
                                .choose(
                                        sorted.stream()
                                                .filter(row ->
                                                        WalSource.isOf(row)
                                                                && beginsBefore(row, at)),
                                        facts)
                                .backup()
                                .filter(row -> base.isEmpty() || isLater(state, row, base.get()));
        return wal.map(row ->
                        new RecoveryPoint(
                                source,
                                row,
                                at.filter(moment -> Micros.of(moment) <= microsOf(row))))
                .or(() -> base.map(row -> new RecoveryPoint(source, row, Optional.empty())));
    }

    private static boolean beginsBefore(CatalogRecord wal, Optional<Instant> at) {
        return at.isEmpty()
                || WalSource.Coverage.parse(wal.optional().getOrDefault(WalSource.COVERS, ""))
                        .filter(span -> !span.from().isAfter(at.get()))
                        .isPresent();
    }

    /** A base backup has the data of its end. That is its job's end, unless the job had other sources too. */
    private static boolean isLater(ClusterState state, CatalogRecord wal, CatalogRecord base) {
        long baseMicros =
                JobPlanner.findBackupJob(state, base.piece())
                        .filter(_ -> BackupFacts.of(base).sources().size() == 1)
                        .map(JobRecord::endedMicros)
                        .orElse(base.backupTimeMicros());
        return wal.backupTimeMicros() >= base.backupTimeMicros() || microsOf(wal) >= baseMicros;
    }

    /** Whether the source is missing from the backup, or has shrunk. */
    boolean isIncomplete() {
        return BackupFacts.of(backup).lacks().stream()
                .anyMatch(lacking -> ClientResource.isIn(source, lacking));
    }
}
