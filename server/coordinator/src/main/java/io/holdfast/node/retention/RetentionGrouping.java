package io.holdfast.node.retention;

import io.holdfast.chunk.gc.RetentionPlan.Counting;
import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.jobs.NamedSourcePlanner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.UndoCopy;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Groups backups for retention: by the time zone of the client's schedule, and also under the client's other source lists that a
 * backup fully covers. Otherwise the last backups before a source was added would stay for ever. Not thread-safe.
 */
final class RetentionGrouping {
    private static final String UNCLEAN_SUFFIX = "\nsuspect or bad";
    private static final long MAX_TIEBREAK_MICROS = 100_000;

    private final StateQueries queries;
    private final Map<UUID, BackupMarks> marksByClient = new HashMap<>();
    private final Map<UUID, MachinesInService> machinesByClient = new HashMap<>();

    /** For each client, the sources of each series that a regular backup may end. */
    private final Map<UUID, Map<String, List<String>>> seriesSourcesByClient = new HashMap<>();

    private final Map<UUID, Optional<FoundGuests>> guestsByClient = new HashMap<>();

    /** For each backup that is the last of a guest that is gone and not released, that guest's name. */
    private final Map<UUID, String> goneGuestsByBackup = new HashMap<>();

    RetentionGrouping(StateQueries queries, List<CatalogRecord> backups) {
        this.queries = queries;
        findLastOfGoneGuests(backups);
        for (CatalogRecord backup : backups) {
            if (canBeSucceeded(backup)) {
                seriesSourcesByClient
                        .computeIfAbsent(backup.client(), _ -> new HashMap<>())
                        .computeIfAbsent(
                                RetentionService.seriesKey(backup),
                                _ -> BackupFacts.of(backup).sources());
            }
        }
    }

    /** The newest backup of a series is kept anyway, but a guest may have failed in that one. */
    private void findLastOfGoneGuests(List<CatalogRecord> backups) {
        Set<String> seen = new HashSet<>();
        backups.stream()
                .filter(backup -> guestsOf(backup).isPresent() && !Continuous.isOf(backup))
                .filter(backup -> !BackupFactsReader.of(queries.state(), backup).isGone())
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros)
                        .reversed())
                .forEach(backup -> {
                    for (String source : BackupFacts.of(backup).sources()) {
                        guestIn(backup, source, GuestState.VANISHED, GuestState.ACKNOWLEDGED)
                                .filter(_ -> NamedSourcePlanner.hasDump(backup, source))
                                .filter(name -> seen.add(backup.client() + name))
                                .ifPresent(name -> goneGuestsByBackup.put(backup.piece(), name));
                    }
                });
    }

    /** Keeps a backup that is the last of a guest that is gone. */
    SiteRetentionPlan.Verdict keepLastOfGoneGuest(SiteRetentionPlan.Verdict verdict) {
        String guest = goneGuestsByBackup.get(verdict.piece().id());
        if (guest == null) {
            return verdict;
        }
        String reason = "the last backup of guest " + guest + ", until that is released";
        return verdict.withRemark(reason).deferExpiry(reason, "the last backup of a vanished guest");
    }

    /** Keeps every moment of a continuous client's last day, whatever its policy counts. */
    SiteRetentionPlan.Verdict keepLastDay(CatalogRecord backup, SiteRetentionPlan.Verdict verdict, long nowMicros) {
        boolean isRecent = Continuous.isOf(backup)
                && nowMicros - backup.backupTimeMicros()
                        < Micros.of(Duration.ofDays(1).plus(Continuous.JOB_DURATION))
                && queries.client(backup.client())
                        .filter(client -> client.view().continuous())
                        .isPresent();
        String reason = "a continuous backup of the last day";
        return isRecent ? verdict.deferExpiry(reason, reason) : verdict;
    }

    private Optional<FoundGuests> guestsOf(CatalogRecord backup) {
        return guestsByClient.computeIfAbsent(
                backup.client(), id -> queries.client(id).flatMap(client -> FoundGuests.of(queries.state(), client)));
    }

    /** Returns the name in a source, if it is a guest of the backup's client in one of these states. */
    private Optional<String> guestIn(CatalogRecord backup, String source, GuestState... states) {
        return guestsOf(backup)
                .flatMap(guests -> guests.pattern()
                        .nameIn(source)
                        .filter(name -> guests.stateOf(name)
                                .filter(List.of(states)::contains)
                                .isPresent()));
    }

    BackupMarks marksOf(CatalogRecord backup) {
        return marksByClient.computeIfAbsent(backup.client(), id -> BackupMarks.of(queries.state(), id));
    }

    /** Suspect, bad and unconfirmed backups have series of their own, so that they displace no other one. */
    String seriesKey(CatalogRecord backup) {
        return RetentionService.seriesKey(backup)
                + (isConfirmed(backup) ? "" : unconfirmedSuffix(backup))
                + (isClean(backup) ? "" : UNCLEAN_SUFFIX);
    }

    /** Each machine has its own series, because the other machine's backups lack its changes. */
    private static String unconfirmedSuffix(CatalogRecord backup) {
        return "\nunconfirmed at " + BackupFacts.of(backup).machine().orElse(Site.LOCAL);
    }

    private MachinesInService machinesOf(CatalogRecord backup) {
        return machinesByClient.computeIfAbsent(backup.client(), id -> MachinesInService.of(queries.state(), id));
    }

    private boolean isConfirmed(CatalogRecord backup) {
        return machinesOf(backup).unconfirmedSources(backup).isEmpty();
    }

    /** Two backups of one WAL job have the same time. Adding a microsecond per second of WAL makes the longer one sort as newer. */
    static long sortTimeMicros(CatalogRecord backup) {
        long seconds =
                Continuous.coveredUntil(backup.optional()).getEpochSecond() - backup.backupTimeMicros() / 1_000_000;
        return backup.backupTimeMicros()
                + (Continuous.isOf(backup) ? Math.clamp(seconds, -MAX_TIEBREAK_MICROS, MAX_TIEBREAK_MICROS) : 0);
    }

    private boolean isClean(CatalogRecord backup) {
        return marksOf(backup).isCleanAt(backup.backupTimeMicros());
    }

    Counting countingOf(CatalogRecord backup) {
        Optional<StateQueries.Client> client = queries.client(backup.client());
        Map<String, List<String>> others = seriesSourcesByClient.getOrDefault(backup.client(), Map.of());
        Set<String> coveredSeries = new HashSet<>();
        if (client.isPresent() && others.size() > 1 && isRegular(backup) && isClean(backup) && isConfirmed(backup)) {
            boolean takesAll = takesAll(client.get());
            List<String> own = BackupFacts.of(backup).sources();
            others.forEach((series, sources) -> {
                if (sources.stream()
                        .allMatch(source -> covers(own, source, takesAll)
                                || guestIn(backup, source, GuestState.RELEASED).isPresent())) {
                    coveredSeries.add(series);
                }
            });
            coveredSeries.remove(RetentionService.seriesKey(backup));
        }
        if (isClean(backup)
                && isConfirmed(backup)
                && !machinesOf(backup).changes().isEmpty()) {
            // Otherwise a machine's last unconfirmed backups would stay for ever.
            List.copyOf(coveredSeries).forEach(series -> coveredSeries.add(series + unconfirmedSuffix(backup)));
            coveredSeries.add(seriesKey(backup) + unconfirmedSuffix(backup));
        }
        if (isClean(backup) && !marksOf(backup).entries().isEmpty()) {
            // Otherwise the last bad backups would stay for ever.
            List.copyOf(coveredSeries).forEach(series -> coveredSeries.add(series + UNCLEAN_SUFFIX));
            coveredSeries.add(seriesKey(backup) + UNCLEAN_SUFFIX);
        }
        return new Counting(
                client.flatMap(this::zone),
                coveredSeries,
                client.filter(this::locksUntilExpiry).isPresent() ? RetentionService.lockedUntilMicros(backup) : 0);
    }

    private boolean locksUntilExpiry(StateQueries.Client client) {
        try {
            return queries.policy(client).lockUntilExpiry();
        } catch (ApiException e) {
            return false; // its policy is gone, so none of its backups expire
        }
    }

    /** Whether no rule omits anything from the client's backups. */
    private boolean takesAll(StateQueries.Client client) {
        BackupRules rules = client.view().rules();
        return queries.excludes(client).isEmpty()
                && !rules.oneFileSystem()
                && !rules.excludeCaches()
                && rules.excludeLarger().isEmpty();
    }

    /** A parent folder covers a source only if no exclude rule could omit it. */
    private static boolean covers(List<String> sources, String source, boolean takesAll) {
        return sources.contains(source)
                || (takesAll
                        && !sources.contains(ClientResource.RESCUE_SOURCE)
                        && sources.stream().anyMatch(above -> ClientResource.isIn(source, above)));
    }

    /** Imports, undo copies and logs hold what no later backup does. */
    private static boolean canBeSucceeded(CatalogRecord backup) {
        return !backup.optional().containsKey(CatalogRecord.IMPORTED)
                && !UndoCopy.is(backup)
                && !Continuous.isOf(backup);
    }

    /** Whether a backup has all the sources that its client then had, and lacks nothing. */
    private static boolean isRegular(CatalogRecord backup) {
        return JobRecord.hasAllSources(backup)
                && !backup.optional().containsKey(CatalogRecord.IMPORTED)
                && !backup.optional().containsKey(JobRecord.LEFT_OUT_KEY)
                && !backup.optional().containsKey(JobRecord.PARTIAL_KEY);
    }

    private Optional<ZoneId> zone(StateQueries.Client client) {
        try {
            return queries.schedule(client).map(ScheduleResource::zone);
        } catch (ApiException e) {
            return Optional.empty(); // its group is gone, so none of its backups expire
        }
    }
}
