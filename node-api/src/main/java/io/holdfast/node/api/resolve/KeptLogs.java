package io.holdfast.node.api.resolve;

import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.resolve.BackupHistory.Service;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;

/**
 * Finds a moment in the logs that backups keep: binary logs, or archived WAL. Each backup has its machine's previous dump and the
 * logs since, so a moment is in the first backup after it of the machine that was in service then. That backup may be unconfirmed,
 * since the replay ends before the machine left service.
 */
record KeptLogs(BackupHistory history, Answers answers, String database) {
    /** @param shippedGap the refusal that explains more, if the log is shipped */
    Outcome find(Instant moment, Service service, Optional<Outcome> shippedGap) {
        BackupQuery query = BackupQuery.UNDATED.containing(database);
        List<StoredBackup> all = history.backups()
                .filter(one -> query.matches(one.facts()) && !one.facts().isEnding())
                .toList();
        List<StoredBackup> own = all.stream().filter(service::hasMade).toList();
        Optional<StoredBackup> next = firstEndingAfter(moment, own);
        if (shippedGap.isPresent()
                && next.filter(one -> notes(one).mayHaveLogs()).isEmpty()) {
            return shippedGap.get();
        }
        if (next.or(() -> own.stream().findFirst())
                .filter(one -> notes(one).isUnlogged())
                .isPresent()) {
            return answers.noLogs(database, moment);
        }
        if (next.isEmpty()) {
            return all.isEmpty()
                    ? answers.noBackup()
                    : answers.noLaterBackup(
                            database, moment, Optional.of(service.machineName()).filter(_ -> !own.equals(all)));
        }
        Optional<Instant> earliest = next.filter(all.getLast()::equals).flatMap(this::earliestMoment);
        if (earliest.filter(moment::isBefore).isPresent()) {
            return answers.tooEarly(database, moment, earliest.get());
        }
        return beginsInService(next.get(), own, service)
                ? new Outcome.Found(next.get(), Optional.of(moment))
                : answers.logsPredateService(database, service, next.get());
    }

    /** Empty if no agent tells. A continuous backup may have outlived the dump on which it builds. */
    private Optional<Instant> earliestMoment(StoredBackup oldest) {
        DumpNotes own = notes(oldest);
        BackupQuery followed =
                BackupQuery.UNDATED.containing(WalSource.of(database)).continuous();
        return (own.mayHaveLogs() ? notesBefore(oldest) : own)
                .takenAt()
                .map(end -> history.backups()
                        .filter(one -> followed.allows(one.facts()))
                        .flatMap(one -> one.coverage().stream())
                        .map(Coverage::from)
                        .reduce(end, BinaryOperator.minBy(Instant::compareTo)));
    }

    private Optional<StoredBackup> firstEndingAfter(Instant moment, List<StoredBackup> backups) {
        long micros = Micros.of(moment);
        List<StoredBackup> later = backups.reversed().stream()
                .filter(one -> one.micros() >= micros)
                .toList();
        return backups.stream()
                .filter(one -> one.micros() < micros)
                .findFirst()
                .filter(running -> notes(running)
                        .takenAt()
                        .filter(end -> !end.isBefore(moment))
                        .isPresent())
                // Skip failed dumps, but not shrunken ones: those may cover the very loss to be
                // undone.
                .or(() -> later.stream()
                        .filter(one ->
                                !one.lacks(database) || notes(one).takenAt().isPresent())
                        .findFirst())
                .or(() -> later.stream().findFirst());
    }

    /** A machine enters service by a restore, which its logs cannot replay. So the dump that they continue must be later. */
    private boolean beginsInService(StoredBackup backup, List<StoredBackup> own, Service service) {
        long since = service.sinceMicros();

        return since == 0
                || own.stream()
                        .filter(one -> !one.lacks(database))
                        .anyMatch(one -> one.micros() >= since && one.micros() < backup.micros())
                // That dump's own backup may have expired.
                || notesBefore(backup)
                        .takenAt()
                        .filter(end -> Micros.of(end) > since)
                        .isPresent();
    }

    private DumpNotes notesBefore(StoredBackup backup) {
        String folder = backup.folderOf(database);
        return history.notes(backup, (folder.isEmpty() ? "" : folder + "/") + DumpNotes.BEFORE_FOLDER);
    }

    private DumpNotes notes(StoredBackup backup) {
        return history.notes(backup, backup.folderOf(database));
    }
}
