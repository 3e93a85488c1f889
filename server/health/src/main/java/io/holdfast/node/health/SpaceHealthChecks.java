package io.holdfast.node.health;

import io.holdfast.common.Uuids;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Micros;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.storage.service.ClientBudgets.Sender;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The {@link HealthChecks} for disk space, which name the clients that fill a disk or delay a bucket. Pure. */
public final class SpaceHealthChecks {
    /** A client is named only if it has uploaded at least the disk's size divided by this. */
    private static final int HEAVY_SENDER_DIVISOR = 50;

    private static final String TOP_SENDERS_PREFIX = ". Sent most within two weeks: ";

    /** A client that has uploaded much, by name. The counts are those of {@link Sender}. */
    public record HeavySender(String client, long bytes, long recentBytes, boolean revoked) {}

    private SpaceHealthChecks() {}

    /**
     * Returns the top uploaders over all stores, because a replica's store does not know which clients its data came from.
     *
     * @param revoked the ids of revoked clients
     */
    public static List<HeavySender> topSenders(
            ClusterState state, Collection<HostHealthReport> nodes, Set<String> revoked) {
        Map<String, Sender> all = new TreeMap<>();
        nodes.stream()
                .flatMap(node -> node.intake().stream())
                .flatMap(intake -> intake.senders().stream())
                .forEach(one -> all.merge(one.client(), one, SpaceHealthChecks::sum));
        return ClientBudgets.topSenders(List.copyOf(all.values())).stream()
                .flatMap(one -> clientName(state, one.client()).stream()
                        .map(name -> new HeavySender(name, one.bytes(), one.lately(), revoked.contains(one.client()))))
                .toList();
    }

    private static Sender sum(Sender one, Sender other) {
        return new Sender(one.client(), one.bytes() + other.bytes(), one.lately() + other.lately());
    }

    private static Optional<String> clientName(ClusterState state, String client) {
        return Uuids.parse(client).map(id -> ApiViewFactory.clientName(state, id));
    }

    /** The disks of one node. */
    public static List<Fact.Disk> disks(String node, HostHealthReport report, List<HeavySender> senders) {
        return report.disks().stream()
                .map(disk -> report.intake()
                        .filter(intake -> intake.folder().equals(disk.folder()))
                        .map(intake -> new Fact.Disk(node, disk, intake.refuses(), senders))
                        .orElseGet(() -> new Fact.Disk(node, disk, false, List.of())))
                .toList();
    }

    /** Returns a warning's suffix with the clients that uploaded at least {@code minBytes}, and advice; empty if there are none. */
    static String describeTopSenders(List<HeavySender> senders, long minBytes) {
        String who = senders.stream()
                .filter(one -> one.bytes() >= minBytes)
                .map(one -> "client %s %s (%s within two days%s)"
                        .formatted(
                                one.client(),
                                Sizes.of(one.bytes()),
                                Sizes.of(one.recentBytes()),
                                one.revoked() ? "; it was revoked" : ""))
                .collect(Collectors.joining(", "));
        return who.isEmpty()
                ? ""
                : TOP_SENDERS_PREFIX
                        + who
                        + ". Limit a client with a quota; revoke a compromised one (runbook \"Compromised client\")";
    }

    /** Removes the client names from a warning, for users who may not see all clients. */
    public static Need withoutClients(Need need) {
        int from = need.what().indexOf(TOP_SENDERS_PREFIX);
        return from < 0
                ? need
                : new Need(need.kind(), need.subject(), need.what().substring(0, from), need.next());
    }

    static Optional<Need> checkDisk(Fact.Disk f, long nowMicros) {
        HostHealthReport.Disk disk = f.disk();
        // 2 GB, but at most 10% and at least 1% of the disk.
        long low = Math.max(disk.totalBytes() / 100, Math.min(2_000_000_000L, disk.totalBytes() / 10));
        // Add a 20% margin, because the store refuses clients before that limit is reached.
        boolean isLow = disk.freeBytes() < low + low / 5;
        boolean fills =
                disk.fullMicros() != 0 && disk.fullMicros() - nowMicros < Micros.of(HealthChecks.DISK_FULL_HORIZON);
        if (!isLow && !fills && !f.refuses()) {
            return Optional.empty();
        }
        return Optional.of(new Need(
                "disk",
                "node " + f.node(),
                "The disk of node %s at %s has %s of %s free%s%s%s"
                        .formatted(
                                f.node(),
                                disk.folder(),
                                Sizes.of(disk.freeBytes()),
                                Sizes.of(disk.totalBytes()),
                                f.refuses() ? ", and has refused a backup" : "",
                                fills
                                        ? "; at the recent growth rate it will be full at "
                                                + HealthChecks.formatTime(disk.fullMicros())
                                        : "",
                                describeTopSenders(f.senders(), disk.totalBytes() / HEAVY_SENDER_DIVISOR)),
                "holdfast gc --dry-run"));
    }
}
