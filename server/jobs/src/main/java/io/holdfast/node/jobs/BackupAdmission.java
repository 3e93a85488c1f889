package io.holdfast.node.jobs;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides which waiting backups may start now. A <i>lane</i> is a shared resource with a concurrency limit. Pure.
 *
 * <ol>
 * <li>A backup starts only while all its lanes are below their limits. In each lane, one backup of an <i>overdue</i> client is
 *     not counted: a compromised agent could run forever, or start repeatedly.
 * <li>Critical clients go first. If a full lane blocks one, a slot is reserved in all its lanes, so that it cannot starve.
 * <li>Then the owner with the fewest running backups; on a tie, the least recently served.
 * <li>Then the client whose last backup started longest ago: a client skipped last night runs tonight.
 * </ol>
 *
 * <p>Each start costs one pass over the waiting backups.
 */
final class BackupAdmission {
    /**
     * A running or waiting backup.
     *
     * @param lastStartMicros when the client's last backup started, whatever its outcome; 0 for never
     * @param lanes the shared resources that it uses, such as its network, each with the schedule's concurrency limit
     * @param overdue for a running backup, whether its client has used up its share of time
     */
    record Backup(
            UUID client,
            boolean critical,
            String owner,
            long turnMicros,
            Map<String, Integer> lanes,
            boolean overdue) {
        Backup(
                UUID client,
                boolean critical,
                String owner,
                long turnMicros,
                Map<String, Integer> lanes) {
            this(client, critical, owner, turnMicros, lanes, false);
        }

        Backup asOverdue() {
            return new Backup(client, critical, owner, turnMicros, lanes, true);
        }
    }

    private final Map<String, Integer> inLane = new HashMap<>();
    private final Map<String, Integer> ofOwner = new HashMap<>();
    private final Map<String, Long> served;
    private final Map<String, Integer> free;
    private long lastServed;

    private BackupAdmission(Map<String, Long> served, Map<String, Integer> free) {
        this.free = new HashMap<>(free);
        this.served = new HashMap<>(served);
        this.lastServed = served.values().stream().reduce(0L, Math::max);
    }

    /**
     * Returns the backups to start, in order.
     *
     * @param servedOrder per owner, a number that is higher the more recently one of its backups started
     * @param maxStarts how many backups may start in total
     * @param freeSlotsByLane for some lanes, how many backups may start there, regardless of those running
     */
    static List<Backup> next(
            List<Backup> waiting,
            List<Backup> running,
            Map<String, Long> served,
            int places,
            Map<String, Integer> free) {
        BackupAdmission order = new BackupAdmission(served, free);
        running.forEach(order::count);
        running.stream()
                .filter(Backup::overdue)
                .flatMap(backup -> backup.lanes().keySet().stream())
                .distinct()
                .forEach(lane -> order.inLane.merge(lane, -1, Integer::sum));
        List<Backup> left = new ArrayList<>(waiting);
        List<Backup> begin = new ArrayList<>();
        while (begin.size() < places) {
            Optional<Backup> best = order.best(left);
            if (best.isEmpty()) {
                break;
            }
            left.removeIf(backup -> backup.client().equals(best.get().client()));
            begin.add(best.get());
            order.count(best.get());
            best.get()
                    .lanes()
                    .keySet()
                    .forEach(lane -> order.free.computeIfPresent(lane, (_, count) -> count - 1));
            order.served.put(best.get().owner(), ++order.lastServed);
        }
        return begin;
    }

    private void count(Backup backup) {
        backup.lanes().keySet().forEach(lane -> inLane.merge(lane, 1, Integer::sum));
        ofOwner.merge(backup.owner(), 1, Integer::sum);
    }

    private Optional<Backup> best(List<Backup> waiting) {
        Comparator<Backup> fair =
                Comparator.comparingInt((Backup b) -> ofOwner.getOrDefault(b.owner(), 0))
                        .thenComparingLong(b -> served.getOrDefault(b.owner(), 0L))
                        .thenComparingLong(Backup::turnMicros)
                        .thenComparing(Backup::client);
        List<Backup> critical = waiting.stream().filter(Backup::critical).toList();
        return first(critical, fair, Map.of())
                .or(() -> {
                    Map<String, Integer> kept = new HashMap<>();
                    critical.forEach(b ->
                            b.lanes()
                                    .forEach(
                                            (lane, most) -> kept.merge(lane, most - 1, Math::min)));
                    return first(waiting, fair, kept);
                });
    }

    /** Checks lanes only for a backup that ranks before the best so far, because thousands may be waiting. */
    private Optional<Backup> first(
            List<Backup> among, Comparator<Backup> order, Map<String, Integer> kept) {
        Backup first = null;
        for (Backup backup : among) {
            if ((first == null || order.compare(backup, first) < 0) && fits(backup, kept)) {
                first = backup;
            }
        }
        return Optional.ofNullable(first);
    }

    /** @param reducedLimits the limits of lanes in which a slot is reserved for a critical client */
    private boolean fits(Backup backup, Map<String, Integer> kept) {
        for (Map.Entry<String, Integer> lane : backup.lanes().entrySet()) {
            int most =
                    Math.min(lane.getValue(), kept.getOrDefault(lane.getKey(), Integer.MAX_VALUE));
            if (inLane.getOrDefault(lane.getKey(), 0) >= most
                    || free.getOrDefault(lane.getKey(), 1) <= 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns a host's network: the /24 of an IPv4 address, the /64 of an IPv6 address, or the parent domain of a name. */
    static String network(String host) {
        if (host.contains(":")) {
            return HexFormat.of()
                    .formatHex(InetAddress.ofLiteral(host.replaceFirst("%.*", "")).getAddress())
                    .replaceFirst("(?<=.{16}).*", "");
        }
        return host.chars().allMatch(c -> c == '.' || Character.isDigit(c))
                ? host.substring(0, host.lastIndexOf('.') + 1)
                : host.substring(host.contains(".") ? host.indexOf('.') : host.length());
    }
}
