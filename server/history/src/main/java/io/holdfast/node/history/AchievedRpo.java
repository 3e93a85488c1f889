package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.node.api.Measure;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.Objectives;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Computes the RPO of a day from the jobs of the cluster state. A loss costs most just before a backup becomes safe, so no moment
 * needs sampling, and the hours without a leader count too. Pure.
 */
final class AchievedRpo {
    private AchievedRpo() {}

    /** @param safeMicros when it was stored as safely as the policy requires */
    private record Backup(long beganMicros, long safeMicros) {}

    /** As far as the day has gone. */
    static RpoDay of(StateQueries queries, long day, long nowMicros) {
        long from = day * BackupHistoryStore.DAY_MICROS;
        long until = Math.min(nowMicros, from + BackupHistoryStore.DAY_MICROS);
        return RpoDay.ofClients(
                dateOf(day),
                queries.clients().stream()
                        .filter(client -> !client.view().retired() && BackupStartTimes.addedMicros(client.id()) < until)
                        .flatMap(client -> {
                            Objectives objectives = Objectives.of(queries, client.id());
                            return worstSeconds(queries.state(), client.id(), objectives, from, until)
                                    .map(worst -> of(client, objectives, false, worst))
                                    .stream();
                        }));
    }

    static String dateOf(long day) {
        return LocalDate.ofEpochDay(day).toString();
    }

    static RpoDay.Target of(Client client, Objectives objectives, boolean wal, double seconds) {
        Long target = objectives.rpo().map(Duration::toSeconds).orElse(null);
        return new RpoDay.Target(target, wal, 1, target != null && seconds > target ? 1 : 0, seconds, client.name());
    }

    private static Optional<Double> worstSeconds(
            ClusterState state, UUID client, Objectives objectives, long from, long until) {
        List<Backup> backups = new ArrayList<>();
        Optional<Long> newest = Optional.empty();
        for (JobRecord job : state.jobsOf(client)) {
            long safe = objectives.atBothSites() ? job.protectedMicros() : job.endedMicros();
            if (safe == 0
                    || safe > until
                    || !job.isLiveBackup()
                    || !job.isGoodBackup()
                    || BackupFactsReader.isUnconfirmed(state, job)) {
                continue;
            }
            if (safe <= from) {
                newest = Optional.of(job.openedMicros());
                break;
            }
            backups.add(new Backup(job.openedMicros(), safe));
        }
        newest = newest.or(() -> withoutEarlierJob(state, client, from));
        backups.sort(Comparator.comparingLong(Backup::safeMicros));
        backups.add(new Backup(until, until));
        List<Double> peaks = new ArrayList<>();
        for (Backup backup : backups) {
            newest.ifPresent(began -> peaks.add(Measure.secondsBetween(began, backup.safeMicros())));
            newest = Optional.of(Math.max(newest.orElse(0L), backup.beganMicros()));
        }
        return peaks.stream().max(Comparator.naturalOrder());
    }

    /** From when all is at risk for a client without a safe backup among the jobs; empty if the job may have been dropped. */
    private static Optional<Long> withoutEarlierJob(ClusterState state, UUID client, long from) {
        long added = BackupStartTimes.addedMicros(client);
        Optional<Long> lastGood = state.lastGoodBackupMicros(client);
        long known = state.jobHistoryStart().map(JobRecord::openedMicros).orElse(0L);
        return added >= known || lastGood.isEmpty()
                ? Optional.of(added).filter(micros -> micros > 0)
                : lastGood.filter(began -> began < Math.min(known, from));
    }
}
