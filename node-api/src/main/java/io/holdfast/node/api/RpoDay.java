package io.holdfast.node.api;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The RPO achieved on one day: the most that a loss would have cost at any moment of it.
 *
 * @param date of UTC, as in {@code 2026-12-24}
 * @param targets one for each RPO target, the shortest first; those given twice are merged
 */
public record RpoDay(String date, List<Target> targets) {
    private static final Comparator<Target> ORDER = Comparator.comparing(
                    Target::targetSeconds, Comparator.nullsLast(Comparator.<Long>naturalOrder()))
            .thenComparing(Target::wal);

    public RpoDay {
        targets = merge(targets);
    }

    /**
     * The clients that have the same target.
     *
     * @param targetSeconds absent for the clients without one
     * @param wal whether it is about their shipped WAL, which is looked at once a minute, instead of their backups
     * @param missed how many of them exceeded the target
     */
    public record Target(
            @Nullable Long targetSeconds,
            boolean wal,
            int clients,
            int missed,
            double worstSeconds,
            String worstClient) {
        /** The worse of two views of the same clients. */
        public Target worse(Target other) {
            return with(other, Math.max(clients, other.clients), Math.max(missed, other.missed));
        }

        /** Together with other clients. */
        public Target plus(Target other) {
            return with(other, clients + other.clients, missed + other.missed);
        }

        private Target with(Target other, int allClients, int allMissed) {
            Target worst = other.worstSeconds > worstSeconds ? other : this;
            return new Target(targetSeconds, wal, allClients, allMissed, worst.worstSeconds, worst.worstClient);
        }

        public boolean matches(Target other) {
            return ORDER.compare(this, other) == 0;
        }
    }

    /** The worst of each target. */
    public static List<Target> merge(Collection<Target> targets) {
        return List.copyOf(targets.stream()
                .collect(Collectors.toMap(one -> one, one -> one, Target::worse, () -> new TreeMap<>(ORDER)))
                .values());
    }

    /** Sums up clients that are each given once. */
    public static RpoDay ofClients(String date, Stream<Target> clients) {
        return new RpoDay(
                date,
                List.copyOf(clients.collect(
                                Collectors.toMap(one -> one, one -> one, Target::plus, () -> new TreeMap<>(ORDER)))
                        .values()));
    }

    /** With another view of the same day. */
    public RpoDay worse(RpoDay other) {
        return new RpoDay(
                date, Stream.concat(targets.stream(), other.targets.stream()).toList());
    }

    public Measure.Verdict verdict() {
        return targets.stream().anyMatch(target -> target.missed() > 0)
                ? Measure.Verdict.MISSED
                : targets.stream().anyMatch(target -> target.targetSeconds() != null)
                        ? Measure.Verdict.MET
                        : Measure.Verdict.NO_TARGET;
    }
}
