package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The status of clients, and their backup outcomes over a period.
 *
 * @param unknown why the outcomes are not known; they are all 0 then. Absent when they are known
 * @param clients the worst first
 * @param days of these clients together, oldest first; empty when unknown
 */
public record HistoryView(@Nullable String unknown, List<Client> clients, List<Day> days) {
    public HistoryView {
        clients = List.copyOf(clients);
        days = List.copyOf(days);
    }

    /** Sums all clients' outcomes of the last 24 hours. */
    public Outcomes last24h() {
        return sum(Client::last24h);
    }

    /** Sums all clients' outcomes of today and the six days before. */
    public Outcomes last7d() {
        return sum(Client::last7d);
    }

    /** Sums all clients' outcomes of the whole period. */
    public Outcomes total() {
        return sum(Client::total);
    }

    private Outcomes sum(Function<Client, Outcomes> selector) {
        return clients.stream().map(selector).reduce(Outcomes.NONE, Outcomes::plus);
    }

    /** One day of UTC, as in {@code 2026-12-24}. */
    public record Day(String date, Outcomes outcomes) {}

    /**
     * The backup status and history of one client.
     *
     * @param id of its resource
     * @param name its name
     * @param group its group
     * @param policy its group's policy
     * @param critical whether the business needs it at DR
     * @param retired whether it is no longer backed up
     * @param newest when the newest good backup began that can be restored; absent when there is none
     * @param atBoth whether that backup is confirmed at both sites
     * @param trouble what needs attention, in a sentence without its full stop; absent when nothing does
     * @param points how many backups it has, excluding incomplete ones after the newest good one; -1 when a catalog does not answer
     * @param pointsAtOneSite how many of these are not confirmed at both sites
     * @param sizeBytes of the sources in its newest backup; -1 when unknown
     * @param restore how long a whole restore takes; absent when no recent job measures it
     * @param last24h outcomes of the last 24 hours
     * @param last7d of today and the six days before
     * @param total of the whole period
     * @param strip the {@link Outcomes#letter} of each day, oldest first; empty when unknown
     * @param backupBytes of the sources in all its backups together; absent when unknown
     * @param silentSite {@code local} or {@code dr} while that site does not answer, so that its copies cannot be restored
     */
    public record Client(
            UUID id,
            String name,
            String group,
            String policy,
            boolean critical,
            boolean retired,
            @Nullable Moment newest,
            boolean atBoth,
            @Nullable String trouble,
            long points,
            long pointsAtOneSite,
            long sizeBytes,
            @Nullable Restore restore,
            Outcomes last24h,
            Outcomes last7d,
            Outcomes total,
            String strip,
            @Nullable Long backupBytes,
            @Nullable String silentSite) {}

    /** The estimated seconds for a full restore, based on the restore that began at {@code measured}. */
    public record Restore(double seconds, Moment measured) {}
}
