package io.holdfast.node.schedule;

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
            long lastStartMicros,
            Map<String, Integer> lanes,
            boolean overdue) {
        Backup(UUID client, boolean critical, String owner, long lastStartMicros, Map<String, Integer> lanes) {
            this(client, critical, owner, lastStartMicros, lanes, false);
        }

        Backup asOverdue() {
            return new Backup(client, critical, owner, lastStartMicros, lanes, true);
        }
    }

    private final Map<String, Integer> runningByLane = new HashMap<>();
    private final Map<String, Integer> runningByOwner = new HashMap<>();
    private final Map<String, Long> servedOrder;
    private final Map<String, Integer> freeSlotsByLane;
    private long lastServedOrder;

    private BackupAdmission(Map<String, Long> servedOrder, Map<String, Integer> freeSlotsByLane) {
        this.freeSlotsByLane = new HashMap<>(freeSlotsByLane);
        this.servedOrder = new HashMap<>(servedOrder);
        this.lastServedOrder = servedOrder.values().stream().reduce(0L, Math::max);
    }

    /**
     * Returns the backups to start, in order.
     *
     * @param servedOrder per owner, a number that is higher the more recently one of its backups started
     * @param maxStarts how many backups may start in total
     * @param freeSlotsByLane for some lanes, how many backups may start there, regardless of those running
     */
    static List<Backup> selectToStart(
            List<Backup> waiting,
            List<Backup> running,
            Map<String, Long> servedOrder,
            int maxStarts,
            Map<String, Integer> freeSlotsByLane) {
        BackupAdmission admission = new BackupAdmission(servedOrder, freeSlotsByLane);
        running.forEach(admission::countAsRunning);
        running.stream()
                .filter(Backup::overdue)
                .flatMap(backup -> backup.lanes().keySet().stream())
                .distinct()
                .forEach(lane -> admission.runningByLane.merge(lane, -1, Integer::sum));
        List<Backup> left = new ArrayList<>(waiting);
        List<Backup> selected = new ArrayList<>();
        while (selected.size() < maxStarts) {
            Optional<Backup> best = admission.bestCandidate(left);
            if (best.isEmpty()) {
                break;
            }
            left.removeIf(backup -> backup.client().equals(best.get().client()));
            selected.add(best.get());
            admission.countAsRunning(best.get());
            best.get()
                    .lanes()
                    .keySet()
                    .forEach(lane -> admission.freeSlotsByLane.computeIfPresent(lane, (_, count) -> count - 1));
            admission.servedOrder.put(best.get().owner(), ++admission.lastServedOrder);
        }
        return selected;
    }

    private void countAsRunning(Backup backup) {
        backup.lanes().keySet().forEach(lane -> runningByLane.merge(lane, 1, Integer::sum));
        runningByOwner.merge(backup.owner(), 1, Integer::sum);
    }

    private Optional<Backup> bestCandidate(List<Backup> waiting) {
        Comparator<Backup> fair = Comparator.comparingInt((Backup b) -> runningByOwner.getOrDefault(b.owner(), 0))
                .thenComparingLong(b -> servedOrder.getOrDefault(b.owner(), 0L))
                .thenComparingLong(Backup::lastStartMicros)
                .thenComparing(Backup::client);
        List<Backup> critical = waiting.stream().filter(Backup::critical).toList();
        return firstThatFits(critical, fair, Map.of()).or(() -> {
            Map<String, Integer> reducedLimits = new HashMap<>();
            critical.forEach(b -> b.lanes().forEach((lane, limit) -> reducedLimits.merge(lane, limit - 1, Math::min)));
            return firstThatFits(waiting, fair, reducedLimits);
        });
    }

    /** Checks lanes only for a backup that ranks before the best so far, because thousands may be waiting. */
    private Optional<Backup> firstThatFits(
            List<Backup> candidates, Comparator<Backup> order, Map<String, Integer> reducedLimits) {
        Backup first = null;
        for (Backup backup : candidates) {
            if ((first == null || order.compare(backup, first) < 0) && fitsLanes(backup, reducedLimits)) {
                first = backup;
            }
        }
        return Optional.ofNullable(first);
    }

    /** @param reducedLimits the limits of lanes in which a slot is reserved for a critical client */
    private boolean fitsLanes(Backup backup, Map<String, Integer> reducedLimits) {
        for (Map.Entry<String, Integer> lane : backup.lanes().entrySet()) {
            int limit = Math.min(lane.getValue(), reducedLimits.getOrDefault(lane.getKey(), Integer.MAX_VALUE));
            if (runningByLane.getOrDefault(lane.getKey(), 0) >= limit
                    || freeSlotsByLane.getOrDefault(lane.getKey(), 1) <= 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns a host's network: the /24 of an IPv4 address, the /64 of an IPv6 address, or the parent domain of a name. */
    static String network(String host) {
        if (host.contains(":")) {
            return HexFormat.of()
                    .formatHex(
                            InetAddress.ofLiteral(host.replaceFirst("%.*", "")).getAddress())
                    .replaceFirst("(?<=.{16}).*", "");
        }
        return host.chars().allMatch(c -> c == '.' || Character.isDigit(c))
                ? host.substring(0, host.lastIndexOf('.') + 1)
                : host.substring(host.contains(".") ? host.indexOf('.') : host.length());
    }
}
