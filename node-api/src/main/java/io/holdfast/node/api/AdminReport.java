package io.holdfast.node.api;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The administrator's report: the outcomes of a period, and the state at its end. {@link AdminReportReader} makes it.
 *
 * @param from the beginning of the period
 * @param until its end, when the report was made
 * @param total of all its clients
 * @param clients the worst first; a retired one only if it had a backup due
 * @param days of all clients together, oldest first; empty for 24 hours, or for a group or an owner
 * @param problems that are open now
 * @param cluster absent where the report is about some clients only
 */
public record AdminReport(
        Moment from,
        Moment until,
        Outcomes total,
        List<Client> clients,
        List<HistoryView.Day> days,
        List<StatusView.Need> problems,
        @Nullable Cluster cluster) {
    /** Copies the lists. */
    public AdminReport {
        clients = List.copyOf(clients);
        days = List.copyOf(days);
        problems = List.copyOf(problems);
    }

    /**
     * One client.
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
        /** Whether it has an RPO, and does not meet it. */
        public boolean missesRpo() {
            return Objects.equals(rpoMet, false);
        }
    }

    /**
     * What concerns no single client.
     *
     * @param site the active one
     * @param backupBytes of the sources in all backups; absent when unknown
     * @param diskBytes what these take in that site's stores; absent when one does not answer
     * @param dedupRatio the one by the other; absent when unknown, or while nothing is stored
     * @param stores their size and growth, of both sites
     * @param rehearsals the newest first, also from before the period
     */
    public record Cluster(
            String site,
            @Nullable Long backupBytes,
            @Nullable Long diskBytes,
            @Nullable Double dedupRatio,
            List<StoreForecast> stores,
            List<OutlookView.Rehearsal> rehearsals) {
        /** Copies the lists. */
        public Cluster {
            stores = List.copyOf(stores);
            rehearsals = List.copyOf(rehearsals);
        }
    }

    /** How many of its clients are so. */
    public long count(Predicate<Client> which) {
        return clients.stream().filter(which).count();
    }

    /** The newest rehearsal, if the report is about the cluster and there was one. */
    public Optional<OutlookView.Rehearsal> lastRehearsal() {
        return Optional.ofNullable(cluster).flatMap(c -> c.rehearsals().stream().findFirst());
    }
}
