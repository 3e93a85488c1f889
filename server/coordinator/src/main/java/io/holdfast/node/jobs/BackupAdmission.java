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
 * Decides which of the waiting backups may start now. Pure.
 *
 * <ol>
 *   <li>A backup begins only while each of its lanes has fewer than its limit. One backup in each lane does not count once its client is
 *       <i>overdue</i>: a compromised agent would never end it, or begin repeatedly.
 *   <li>Critical clients go first. One that a full lane holds up keeps a place in all its lanes, or others would take those in turn.
 *   <li>Then the owner with the fewest backups running; of equal ones, the one who was served longest ago.
 *   <li>Then the client whose last turn is the oldest: a client skipped last night runs tonight.
 * </ol>
 *
 * <p>Each start costs one pass over those that wait.
 */
final class BackupAdmission {
    /**
     * A backup, in progress or waiting.
     *
     * @param turnMicros when the client's last backup began, good or not; 0 for never
     * @param lanes what it takes a place in, such as its network, each with the most backups that its schedule allows there
     * @param overdue of one in progress: whether its client has had its share of the time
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
     * Those that begin, in their order.
     *
     * @param served for each owner, a number that is higher the later a backup of theirs began
     * @param places the most that may begin
     * @param free the most that may begin in some of the lanes, whatever runs there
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

    /** Lanes are looked at only for one that would go before the best so far: thousands may wait. */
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

    /** @param kept lower limits of some lanes */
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

    /** The network of a host: the /24 of an IPv4 address, the /64 of an IPv6 one, and of a name all but its first label. */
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
