package io.holdfast.node.state;

import io.holdfast.node.api.BackupMark;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The marks on one client's backups. Encrypted files stay in later backups without changing again, so a mark applies up to the next
 * one. Pure.
 *
 * @param entries oldest first
 * @param version the stored resource's version
 */
public record BackupMarks(UUID client, List<BackupMarks.MarkedBackup> entries, long version) {
    /** Bounds what a compromised agent can add to the cluster state. */
    private static final int MAX_SUSPECTS = 20;

    /** @param reason why the backup is suspect; empty for an operator's mark, whose reason is in the audit log */
    public record MarkedBackup(UUID piece, long timeMicros, BackupMark mark, String reason) {
        private static MarkedBackup parse(Map.Entry<String, String> field) {
            String[] words = field.getValue().split(" ", 3);
            return new MarkedBackup(
                    UUID.fromString(field.getKey()),
                    Long.parseLong(words[0]),
                    BackupMark.valueOf(words[1]),
                    words.length > 2 ? words[2] : "");
        }

        private String serialize() {
            return (timeMicros + " " + mark + " " + reason).strip();
        }
    }

    public BackupMarks {
        entries = entries.stream()
                .sorted(Comparator.comparingLong(MarkedBackup::timeMicros))
                .toList();
    }

    public static BackupMarks of(ClusterState state, UUID client) {
        return state.resource(Resource.Type.BACKUP_MARKS, client.toString())
                .map(BackupMarks::parse)
                .orElseGet(() -> new BackupMarks(client, List.of(), StateCommand.MUST_NOT_EXIST));
    }

    /** Returns the marks of each client that has any. */
    public static Stream<BackupMarks> all(ClusterState state) {
        return state.resources(Resource.Type.BACKUP_MARKS).stream().map(BackupMarks::parse);
    }

    private static BackupMarks parse(VersionedResource stored) {
        return new BackupMarks(
                stored.resource().recordedClient(),
                stored.resource().info().entrySet().stream()
                        .map(MarkedBackup::parse)
                        .toList(),
                stored.version());
    }

    /** Returns the command that stores these marks. It is refused if they have changed since they were read. */
    public StateCommand toCommand() {
        Map<String, String> info =
                entries.stream().collect(Collectors.toMap(entry -> entry.piece().toString(), MarkedBackup::serialize));
        return new StateCommand.PutResource(
                StateResources.plain(
                        StateQueries.idOf("marks " + client), client.toString(), Resource.Type.BACKUP_MARKS, info),
                version);
    }

    /** Returns the mark set directly on a backup, ignoring inherited ones. */
    public Optional<MarkedBackup> directMark(UUID piece) {
        return entries.stream().filter(entry -> entry.piece().equals(piece)).findFirst();
    }

    /** Returns a backup's effective mark. Suspect and bad are inherited from earlier backups; good is not. */
    public Optional<BackupMark> markOf(CatalogRecord backup) {
        return inEffectAt(timeOf(backup))
                .filter(entry ->
                        entry.mark() != BackupMark.GOOD || entry.piece().equals(backup.piece()))
                .map(MarkedBackup::mark);
    }

    /** The time by which a backup is judged: that of its last state, or else its start. */
    public static long timeOf(CatalogRecord backup) {
        long began = backup.backupTimeMicros();
        return Continuous.hasStates(backup)
                ? Math.clamp(
                        Micros.of(Continuous.coveredUntil(backup.optional())),
                        began,
                        began + TimeUnit.SECONDS.toMicros(Coverage.MAX_SECONDS))
                : began;
    }

    /** The range from the first suspect or bad state of a continuous backup to the last. */
    public Optional<Coverage> uncleanStates(CatalogRecord backup) {
        Coverage all = Coverage.of(backup.optional())
                .filter(_ -> Continuous.hasStates(backup))
                .orElse(null);
        if (all == null || entries.isEmpty()) {
            return Optional.empty();
        }
        // A client whose clock is behind has states from before their job.
        LongPredicate isUnclean = second -> !isCleanAt(Math.max(backup.backupTimeMicros(), second * 1_000_000));
        long first = all.from().getEpochSecond();
        long last = all.until().getEpochSecond();
        // Only the seconds around a mark can begin or end the range.
        LongSummaryStatistics unclean = LongStream.concat(
                        LongStream.of(first, last),
                        entries.stream()
                                .mapToLong(entry -> Math.ceilDiv(entry.timeMicros(), 1_000_000))
                                .flatMap(second -> LongStream.of(second - 1, second)))
                .filter(second -> second >= first && second <= last)
                .filter(isUnclean)
                .summaryStatistics();
        return unclean.getCount() == 0
                ? Optional.empty()
                : Optional.of(
                        new Coverage(Instant.ofEpochSecond(unclean.getMin()), Instant.ofEpochSecond(unclean.getMax())));
    }

    /** Whether a backup of this time is neither suspect nor bad. */
    public boolean isCleanAt(long timeMicros) {
        return inEffectAt(timeMicros)
                .filter(entry -> entry.mark() != BackupMark.GOOD)
                .isEmpty();
    }

    public boolean isBadAt(long timeMicros) {
        return inEffectAt(timeMicros)
                .filter(entry -> entry.mark() == BackupMark.BAD)
                .isPresent();
    }

    private Optional<MarkedBackup> inEffectAt(long timeMicros) {
        return entries.reversed().stream()
                .filter(entry -> entry.timeMicros() <= timeMicros)
                .findFirst();
    }

    /** Returns the marks that need an operator's attention, oldest first: all suspect ones, and the last mark if it is bad. */
    public List<MarkedBackup> unresolvedBackups() {
        return entries.stream()
                .filter(entry -> entry.mark() == BackupMark.SUSPECT
                        || entry.mark() == BackupMark.BAD && entry.equals(entries.getLast()))
                .toList();
    }

    /** Adds a suspect mark, unless the backup already has a mark or counts as bad. */
    public BackupMarks withSuspect(UUID piece, long timeMicros, String reason) {
        if (directMark(piece).isPresent() || isBadAt(timeMicros)) {
            return this;
        }
        List<MarkedBackup> next = new ArrayList<>(entries);
        if (unresolvedBackups().size() >= MAX_SUSPECTS && !isCleanAt(timeMicros)) {
            // Drop the previous mark instead: the newest backup needs its own, so that clearing
            // others cannot clear it.
            inEffectAt(timeMicros).ifPresent(next::remove);
        }
        next.add(new MarkedBackup(piece, timeMicros, BackupMark.SUSPECT, reason));
        return new BackupMarks(client, next, version);
    }

    /** Adds an operator's mark. A bad mark also resolves the suspect marks that follow it; a good one does not. */
    public BackupMarks withJudgement(UUID piece, long timeMicros, boolean good) {
        List<MarkedBackup> next = new ArrayList<>(entries);
        directMark(piece).ifPresent(next::remove);
        if (!good) {
            entries.stream()
                    .filter(entry -> entry.timeMicros() > timeMicros)
                    .takeWhile(entry -> entry.mark() == BackupMark.SUSPECT)
                    .forEach(next::remove);
        }
        next.add(new MarkedBackup(piece, timeMicros, good ? BackupMark.GOOD : BackupMark.BAD, ""));
        return new BackupMarks(client, next, version);
    }
}
