package io.holdfast.node.api;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The administrator's report: the outcomes of a period, and the state at its end. {@link AdminReportReader} makes it.
 *
 * @param from the beginning of the period
 * @param until its end, when the report was made
 * @param total the outcomes of all clients together
 * @param clients the worst first; a retired one only if it had a backup due
 * @param days of all clients together, oldest first; empty for 24 hours, or for a group or an owner
 * @param problems the problems that are open now
 * @param cluster absent where the report is about some clients only
 * @param recoveries of these clients, and without days for a group or an owner; absent if the caller sees only some clients
 */
public record AdminReport(
        Moment from,
        Moment until,
        Outcomes total,
        List<Client> clients,
        List<HistoryView.Day> days,
        List<StatusView.Need> problems,
        @Nullable Cluster cluster,
        @Nullable RecoveryHistory recoveries) {
    public AdminReport {
        clients = List.copyOf(clients);
        days = List.copyOf(days);
        problems = List.copyOf(problems);
    }

    /**
     * One client's row in the report.
     *
     * @param outcomes in the period
     * @param newest when its newest good backup began; absent when it has none
     * @param mark {@code SUSPECT} or {@code BAD} while such a backup waits for an operator; else absent
     * @param rpo its policy's target, as in {@code 6h}; absent without one
     * @param rpoMet whether that is met now; absent without one
     * @param certification by its owner's restore tests
     * @param tested when the newest restore test began that its owner has judged; absent when there is none
     * @param sizeBytes of the sources in its newest backup; absent when unknown
     * @param backupBytes of the sources in all its backups; absent when unknown
     */
    public record Client(
            String name,
            String group,
            String owner,
            Outcomes outcomes,
            @Nullable Moment newest,
            @Nullable BackupMark mark,
            @Nullable String rpo,
            @Nullable Boolean rpoMet,
            OwnerApi.Certification certification,
            @Nullable Moment tested,
            @Nullable Long sizeBytes,
            @Nullable Long backupBytes) {
        /** Whether the client has an RPO target that is currently not met. */
        public boolean missesRpo() {
            return Objects.equals(rpoMet, false);
        }
    }

    /**
     * The cluster-wide part of the report.
     *
     * @param site the active site
     * @param backupBytes the total source size of all backups; absent when unknown
     * @param diskBytes the space used in that site's stores; absent if a store is unreachable
     * @param dedupRatio {@code backupBytes} divided by {@code diskBytes}; absent when unknown, or while nothing is stored
     * @param stores the size and growth of the stores at both sites
     * @param rehearsals newest first, including those before the period
     * @param vaults as they are now
     */
    public record Cluster(
            String site,
            @Nullable Long backupBytes,
            @Nullable Long diskBytes,
            @Nullable Double dedupRatio,
            List<StoreForecast> stores,
            List<OutlookView.Rehearsal> rehearsals,
            List<VaultView> vaults) {
        public Cluster {
            stores = List.copyOf(stores);
            rehearsals = List.copyOf(rehearsals);
            vaults = List.copyOf(vaults);
        }
    }

    /** Counts the clients that match the filter. */
    public long count(Predicate<Client> filter) {
        return clients.stream().filter(filter).count();
    }

    /** When the newest test of a plan began that each client has passed in the period, by its name. */
    public Map<String, Moment> planTests() {
        Map<String, Moment> newest = new HashMap<>();
        for (RecoveryEvent event : recoveries == null ? List.<RecoveryEvent>of() : recoveries.events()) {
            if (event.kind() == RecoveryEvent.Kind.TEST && event.result().succeeded()) {
                event.sources().forEach(source -> newest.putIfAbsent(source.client(), event.started()));
            }
        }
        return newest;
    }

    /** The newest rehearsal, if the report is about the cluster and there was one. */
    public Optional<OutlookView.Rehearsal> lastRehearsal() {
        return Optional.ofNullable(cluster).flatMap(c -> c.rehearsals().stream().findFirst());
    }
}
