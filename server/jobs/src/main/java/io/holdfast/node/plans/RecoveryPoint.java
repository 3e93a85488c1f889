package io.holdfast.node.plans;

import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.resolve.StoredBackup;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The backup from which one source is recovered, as the resolver has chosen it. Pure.
 *
 * @param source the client's source, which for a WAL backup is its {@code pgbase} source
 * @param until the moment of a continuous backup; empty for its last
 * @param checkpoint the PIECE frame, if the backup is that of a running job
 */
record RecoveryPoint(String source, CatalogRecord backup, Optional<Instant> until, Optional<ChunkId> checkpoint) {

    RecoveryPoint(String source, CatalogRecord backup, Optional<Instant> until) {
        this(source, backup, until, Optional.empty());
    }

    /** The time of the data, in epoch microseconds. */
    long micros() {
        return until.map(Micros::of).orElseGet(() -> microsOf(backup));
    }

    /** A log that reaches a moment also has the transactions that followed while it was read. This leaves them out. */
    RecoveryPoint endingAt(long micros) {
        return Continuous.isLog(backup) && micros() == micros
                ? new RecoveryPoint(source, backup, Optional.of(Micros.toInstant(micros)), checkpoint)
                : this;
    }

    /**
     * Whether a continuous backup may have changes that a restore lacks. A log is cut before a second, and its checkpoint of that
     * second may have brought transactions from within it.
     *
     * @param until where the restore has ended; empty if it has taken all of a backup that reaches {@code momentMicros}
     */
    static boolean hasChangesBeyond(CatalogRecord backup, Optional<Instant> until, long momentMicros) {
        long changed = Micros.of(Continuous.lastChange(backup.optional()));
        long restored = until.map(Micros::of).orElse(momentMicros);
        return changed > restored || (changed == restored && until.isPresent() && Continuous.isLog(backup));
    }

    static long microsOf(CatalogRecord backup) {
        return Coverage.of(backup.optional())
                .map(span -> Micros.of(span.until()))
                .orElse(backup.backupTimeMicros());
    }

    /**
     * Empty for a refusal.
     *
     * @param backups those that the resolver was given
     */
    static Optional<RecoveryPoint> of(String source, Resolution answer, List<CatalogRecord> backups) {
        Optional<Instant> until = Optional.ofNullable(answer.until()).map(Moment::toInstant);
        return backups.stream()
                .filter(row -> row.piece().equals(answer.backup()))
                .findFirst()
                .map(row -> new RecoveryPoint(source, row, until));
    }

    /** Sorts the backups, and reads their facts only as far as the resolver looks. */
    static Supplier<Stream<StoredBackup>> describe(ClusterState state, List<CatalogRecord> backups) {
        List<CatalogRecord> sorted = backups.stream()
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros)
                        .reversed())
                .toList();
        return () -> sorted.stream()
                .map(row -> new StoredBackup(row.piece(), row.sizeBytes(), BackupFactsReader.of(state, row)));
    }

    /** Whether the source is missing from the backup, or has shrunk. */
    boolean isIncomplete() {
        return BackupFacts.of(backup).lacks().stream().anyMatch(lacking -> ClientResource.isIn(source, lacking));
    }
}
