package io.holdfast.node.vaults;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.standard.Retention;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Gives backups their dates in a vault. A date is a promise, and with object lock a fact, so it can only move later. That is why the
 * <em>first</em> backup of a day, week, month or year is kept for it: nobody knows in time which will be the last. Periods are in UTC. Pure.
 */
final class VaultRetention {
    private static final Duration DEFAULT_RENEWAL = Duration.ofDays(7);
    private static final Duration RENEWAL_FOREVER = Duration.ofDays(365);

    /** Object stores refuse dates that are much later. */
    private static final Duration MAX_PROMISE = Duration.ofDays(36_000);

    private VaultRetention() {}

    /**
     * Returns the backups that need copying or a later date, with that date, newest first.
     *
     * @param listed what the catalogs have of the vault's clients
     * @param kept what the vault has
     */
    static List<VaultBackup> due(
            Retention keep,
            Collection<VaultBackup> listed,
            Collection<VaultBackup> kept,
            Predicate<VaultBackup> isHeld,
            Instant now) {
        Map<ChunkId, VaultBackup> all = new HashMap<>();
        kept.forEach(backup -> all.put(backup.header(), backup));
        listed.forEach(backup -> all.merge(backup.header(), backup, (there, row) -> row.withUntil(there.until())));
        Set<String> liveSeries = listed.stream().map(VaultBackup::series).collect(Collectors.toSet());
        List<VaultBackup> due = new ArrayList<>();
        all.values().stream()
                .sorted(Comparator.comparing(VaultBackup::time).thenComparing(VaultBackup::id))
                .collect(Collectors.groupingBy(VaultBackup::series))
                .forEach((name, series) -> {
                    Map<ChunkId, Instant> forPeriods = periodDates(keep, series);
                    int firstOfNewest = series.size() - (liveSeries.contains(name) ? Math.max(1, keep.last()) : 0);
                    for (int i = 0; i < series.size(); i++) {
                        VaultBackup backup = series.get(i);
                        Instant date = latest(
                                keep.keepFor().map(backup.time()::plus).orElse(Instant.EPOCH),
                                forPeriods.getOrDefault(backup.header(), Instant.EPOCH));
                        if (keep.forever() || i >= firstOfNewest || isHeld.test(backup)) {
                            date = renewed(keep, latest(date, backup.until()), now);
                        }
                        date = Collections.min(List.of(date, backup.time().plus(MAX_PROMISE)));
                        if (date.isAfter(now) && date.isAfter(backup.until())) {
                            due.add(backup.withUntil(nextMidnight(date)));
                        }
                    }
                });
        due.sort(Comparator.comparing(VaultBackup::time).reversed());
        return due;
    }

    /** A backup that is kept without an end is given a further term when half of one is left. */
    private static Instant renewed(Retention keep, Instant date, Instant now) {
        Duration term = keep.forever() ? RENEWAL_FOREVER : keep.keepFor().orElse(DEFAULT_RENEWAL);
        return date.isBefore(now.plus(term.dividedBy(2))) ? now.plus(term) : date;
    }

    private static Map<ChunkId, Instant> periodDates(Retention keep, List<VaultBackup> oldestFirst) {
        Map<ChunkId, Instant> dates = new HashMap<>();
        addPeriodDates(oldestFirst, keep.daily(), ChronoUnit.DAYS, day -> day, dates);
        addPeriodDates(oldestFirst, keep.weekly(), ChronoUnit.WEEKS, day -> day.with(DayOfWeek.MONDAY), dates);
        addPeriodDates(oldestFirst, keep.monthly(), ChronoUnit.MONTHS, day -> day.withDayOfMonth(1), dates);
        addPeriodDates(oldestFirst, keep.yearly(), ChronoUnit.YEARS, day -> day.withDayOfYear(1), dates);
        return dates;
    }

    /** The backup that is kept longest already stands for its period, and else the first. */
    private static void addPeriodDates(
            List<VaultBackup> oldestFirst,
            int count,
            ChronoUnit unit,
            UnaryOperator<LocalDate> startOf,
            Map<ChunkId, Instant> dates) {
        if (count == 0) {
            return;
        }
        oldestFirst.stream()
                .collect(Collectors.groupingBy(
                        backup -> startOf.apply(LocalDate.ofInstant(backup.time(), ZoneOffset.UTC))))
                .forEach((start, backups) -> {
                    Instant end =
                            start.plus(count, unit).atStartOfDay(ZoneOffset.UTC).toInstant();
                    if (backups.stream().allMatch(backup -> backup.until().isBefore(end))) {
                        dates.merge(backups.getFirst().header(), end, VaultRetention::latest);
                    }
                });
    }

    static Instant latest(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    /** Backups with one date share a pack. */
    private static Instant nextMidnight(Instant date) {
        return date.minusNanos(1).truncatedTo(ChronoUnit.DAYS).plus(Duration.ofDays(1));
    }
}
