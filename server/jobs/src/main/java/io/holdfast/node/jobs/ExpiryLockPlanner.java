package io.holdfast.node.jobs;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Source;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses a backup's lock under a policy with the lock {@code until-expiry}. A lock is part of the PIECE frame, so it is fixed before the
 * backup starts, when nobody knows which backup of a month will be the last. So the first good backup of each day, week, month and year
 * gets that period's lock, and retention keeps that backup for the period. The lock is a param of the job's output, so that every leader
 * orders the same one.
 */
public final class ExpiryLockPlanner {
    private static final Logger LOG = LoggerFactory.getLogger(ExpiryLockPlanner.class);

    /** Without this limit, a client that lacks a source for a month would have every backup locked for a year. */
    private static final int MAX_LOCKS_PER_PERIOD = 3;

    private ExpiryLockPlanner() {}

    /** A finished backup of the same sources. */
    record Earlier(Instant time, Duration lock, boolean good) {}

    /** The current day, week, month or year, and when its backup expires if every later period has one. */
    private record Period(Instant start, Instant expiry) {
        boolean needsBackup(List<Earlier> earlier) {
            List<Earlier> locked = earlier.stream()
                    .filter(e -> !e.time().isBefore(start))
                    .filter(e -> e.lock().equals(PolicyResource.MAX_LOCK)
                            || !e.time().plus(e.lock()).isBefore(expiry))
                    .toList();
            return locked.size() < MAX_LOCKS_PER_PERIOD && locked.stream().noneMatch(Earlier::good);
        }
    }

    /**
     * Returns the backup with its lock; under any other policy, unchanged.
     *
     * @param catalogs may block; if it throws an ApiException, a period may get a second locked backup
     */
    public static Job withLock(
            StateQueries queries,
            Client client,
            Job backup,
            Instant now,
            Function<CatalogFilter, List<CatalogRow>> catalogs) {
        Optional<JobRecord> repeated = queries.state().job(backup.id());
        if (repeated.isPresent()) {
            return withLockOf(repeated.get().job(), backup);
        }
        PolicyResource policy = queries.policy(client);
        if (!policy.lockUntilExpiry()) {
            return backup;
        }
        ZonedDateTime zonedNow =
                now.atZone(queries.schedule(client).map(ScheduleResource::zone).orElse(ZoneOffset.UTC));
        List<Earlier> earlier = currentPeriods(policy.retention(), zonedNow).stream()
                .map(Period::start)
                .min(Comparator.naturalOrder())
                .map(since -> earlierBackups(queries.state(), client, backup, since, catalogs))
                .orElse(List.of());
        Duration lock = lockDuration(policy, zonedNow, earlier);
        return lock.isZero() ? backup : withLockParam(backup, lock);
    }

    /** The lock of a backup that starts now; zero for none. Pure. */
    static Duration lockDuration(PolicyResource policy, ZonedDateTime now, List<Earlier> earlier) {
        long days = currentPeriods(policy.retention(), now).stream()
                .filter(period -> period.needsBackup(earlier))
                .map(period -> Duration.between(now.toInstant(), period.expiry()))
                .mapToLong(left -> left.minusNanos(1).toDays() + 1)
                .max()
                .orElse(0);
        Duration counted = Duration.ofDays(Math.min(days, PolicyResource.MAX_LOCK.toDays()));
        return counted.compareTo(policy.lock()) > 0 ? counted : policy.lock();
    }

    private static List<Period> currentPeriods(Retention retention, ZonedDateTime now) {
        LocalDate day = now.toLocalDate();
        ZoneId zone = now.getZone();
        return Stream.of(
                        period(day, retention.daily(), ChronoUnit.DAYS, zone),
                        period(day.with(DayOfWeek.MONDAY), retention.weekly(), ChronoUnit.WEEKS, zone),
                        period(day.withDayOfMonth(1), retention.monthly(), ChronoUnit.MONTHS, zone),
                        period(day.withDayOfYear(1), retention.yearly(), ChronoUnit.YEARS, zone))
                .filter(period -> period.expiry().isAfter(period.start()))
                .toList();
    }

    private static Period period(LocalDate first, int count, ChronoUnit unit, ZoneId zone) {
        return new Period(
                first.atStartOfDay(zone).toInstant(),
                first.plus(count, unit).atStartOfDay(zone).toInstant());
    }

    private static List<Earlier> earlierBackups(
            ClusterState state,
            Client client,
            Job backup,
            Instant since,
            Function<CatalogFilter, List<CatalogRow>> catalogs) {
        Identifier input = backup.input();
        CatalogFilter filter = CatalogFilter.all()
                .withClient(client.id())
                .withDataPiece(Source.place(input))
                .between(Micros.of(since), Long.MAX_VALUE);
        Map<UUID, CatalogRecord> rows = new HashMap<>();
        state.jobsOf(client.id()).stream()
                .flatMap(job -> job.row().stream())
                .filter(filter::matches)
                .forEach(row -> rows.put(row.piece(), row));
        try {
            catalogs.apply(filter).forEach(row -> rows.put(row.piece(), row.record()));
        } catch (ApiException e) {
            LOG.warn("The backup of client {} may be locked longer than needed: {}", client.name(), e.getMessage());
        }
        String sources = String.join("\n", Source.several(input));

        Set<UUID> lost = state.lostPieces();
        return rows.values().stream()
                .filter(row ->
                        row.optional().getOrDefault(CatalogRecord.SOURCES, "").equals(sources))
                .filter(row -> !row.optional().containsKey(CatalogRecord.IMPORTED))
                .filter(row -> StateQueries.jobIdOf(row).filter(lost::contains).isEmpty())
                .map(row -> new Earlier(
                        Micros.toInstant(row.backupTimeMicros()),
                        row.lock(),
                        JobRecord.hasAllSources(row)
                                && !row.optional().containsKey(JobRecord.LEFT_OUT_KEY)
                                && !BackupFactsReader.of(state, row).label().isWarning()))
                .toList();
    }

    /** The lock that was chosen for a backup; empty when its policy's duration applies. */
    static Optional<Duration> lockOf(Job backup) {
        return backup.output()
                .param(PolicyResource.LOCK)
                .map(text -> PolicyResource.lock(Map.of(PolicyResource.LOCK, text)));
    }

    /** Returns {@code next} with the lock of the backup that it repeats or continues. */
    static Job withLockOf(Job first, Job next) {
        return lockOf(first).map(lock -> withLockParam(next, lock)).orElse(next);
    }

    private static Job withLockParam(Job backup, Duration lock) {
        return JobPlanner.withOutputParam(
                backup, PolicyResource.LOCK, Retention.of(lock).toString());
    }
}
