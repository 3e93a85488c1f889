package io.holdfast.node.retention;

import io.holdfast.chunk.gc.RetentionPlan.Counting;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.time.ZoneId;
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
    private static final String UNCLEAN = "\nsuspect or bad";
    private static final long MAX_TIE_MICROS = 100_000;

    private final StateQueries lookup;
    private final Map<UUID, BackupMarks> marks = new HashMap<>();
    private final Map<UUID, MachinesInService> machines = new HashMap<>();

    /** For each client, the sources of each series of its regular backups. */
    private final Map<UUID, Map<String, List<String>>> lists = new HashMap<>();

    RetentionGrouping(StateQueries lookup, List<CatalogRecord> backups) {
        this.lookup = lookup;
        for (CatalogRecord backup : backups) {
            if (isRegular(backup)) {
                lists.computeIfAbsent(backup.client(), _ -> new HashMap<>())
                        .computeIfAbsent(RetentionService.series(backup), _ -> sources(backup));
            }
        }
    }

    BackupMarks marksOf(CatalogRecord backup) {
        return marks.computeIfAbsent(backup.client(), id -> BackupMarks.of(lookup.state(), id));
    }

    /** Suspect, bad and unconfirmed backups have series of their own, so that they displace no other one. */
    String series(CatalogRecord backup) {
        return RetentionService.series(backup)
                + (isConfirmed(backup) ? "" : unconfirmedSuffix(backup))
                + (isClean(backup) ? "" : UNCLEAN);
    }

    /** Each machine has its own series, because the other machine's backups lack its changes. */
    private static String unconfirmedSuffix(CatalogRecord backup) {
        return "\nunconfirmed at " + BackupFacts.of(backup).machine().orElse(Site.LOCAL);
    }

    private MachinesInService machinesOf(CatalogRecord backup) {
        return machines.computeIfAbsent(
                backup.client(), id -> MachinesInService.of(lookup.state(), id));
    }

    private boolean isConfirmed(CatalogRecord backup) {
        return machinesOf(backup).unconfirmed(backup).isEmpty();
    }

    /** Two backups of one WAL job have the same time. Adding a microsecond per second of WAL makes the longer one sort as newer. */
    static long timeMicros(CatalogRecord backup) {
        long seconds =
                WalSource.coveredUntil(backup.optional()).getEpochSecond()
                        - backup.backupTimeMicros() / 1_000_000;
        return backup.backupTimeMicros()
                + (WalSource.isOf(backup)
                        ? Math.clamp(seconds, -MAX_TIE_MICROS, MAX_TIE_MICROS)
                        : 0);
    }

    private boolean isClean(CatalogRecord backup) {
        return marksOf(backup).isCleanAt(backup.backupTimeMicros());
    }

    Counting of(CatalogRecord backup) {
        Optional<StateQueries.Client> client = lookup.client(backup.client());
        Map<String, List<String>> others = lists.getOrDefault(backup.client(), Map.of());
        Set<String> held = new HashSet<>();
        if (client.isPresent()
                && others.size() > 1
                && isRegular(backup)
                && isClean(backup)
                && isConfirmed(backup)) {
            BackupRules rules = client.get().view().rules();
            List<String> own = sources(backup);
            others.forEach((series, sources) -> {
                if (sources.stream().allMatch(source -> holds(own, source, rules))) {
                    held.add(series);
                }
            });
            held.remove(RetentionService.series(backup));
        }
        if (isClean(backup) && isConfirmed(backup) && !machinesOf(backup).changes().isEmpty()) {
            // Otherwise a machine's last unconfirmed backups would stay for ever.
            held.add(series(backup) + unconfirmedSuffix(backup));
        }
        if (isClean(backup) && !marksOf(backup).entries().isEmpty()) {
            // Otherwise the last bad backups would stay for ever.
            List.copyOf(held).forEach(series -> held.add(series + UNCLEAN));
            held.add(series(backup) + UNCLEAN);
        }
        return new Counting(
                client.flatMap(this::zone),
                held,
                client.filter(this::locksUntilExpiry).isPresent()
                        ? RetentionService.lockedUntil(backup)
                        : 0);
    }

    private boolean locksUntilExpiry(StateQueries.Client client) {
        try {
            return lookup.policy(client).lockUntilExpiry();
        } catch (ApiException e) {
            return false; // its policy is gone, so none of its backups expire
        }
    }

    /** A parent folder covers a source only if no exclude rule could omit it. */
    private static boolean holds(List<String> sources, String source, BackupRules rules) {
        boolean takesAll =
                rules.exclude().isEmpty()
                        && !rules.oneFileSystem()
                        && !rules.excludeCaches()
                        && rules.excludeLarger().isEmpty();
        return sources.contains(source)
                || (takesAll
                        && sources.stream().anyMatch(above -> ClientResource.isIn(source, above)));
    }

    /** Whether a backup has all the sources that its client then had, and lacks nothing. */
    private static boolean isRegular(CatalogRecord backup) {
        return JobRecord.isWhole(backup)
                && !backup.optional().containsKey(CatalogRecord.IMPORTED)
                && !backup.optional().containsKey(JobRecord.LEFT_OUT)
                && !backup.optional().containsKey(JobRecord.PARTIAL);
    }

    private static List<String> sources(CatalogRecord backup) {
        return backup.optional()
                .getOrDefault(CatalogRecord.SOURCES, backup.dataPiece())
                .lines()
                .toList();
    }

    private Optional<ZoneId> zone(StateQueries.Client client) {
        try {
            return lookup.schedule(client).map(ScheduleResource::zone);
        } catch (ApiException e) {
            return Optional.empty(); // its group is gone, so none of its backups expire
        }
    }
}
