package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adds WAN latency between existing network namespaces. Not thread-safe. */
final class NetworkDelays implements AutoCloseable {
    private final List<PacketDelayer> slow = new ArrayList<>();
    private final Set<Long> filtered = new HashSet<>();
    private int queues;

    /** A machine: a process in its network namespace, and its addresses. */
    record End(long pid, List<String> addresses) {}

    /** Delays the packets between the two groups, in both directions. */
    void add(List<End> left, List<End> right, Duration oneWay)
            throws IOException, FaultUnavailable {
        HostCapabilities.requireTool("iptables", "iptables");
        int queue = queues++;
        List<Long> pids = Stream.concat(left.stream(), right.stream()).map(End::pid).toList();
        try {
            slow.add(new PacketDelayer(pids, queue, oneWay));
        } catch (IOException e) {
            throw new FaultUnavailable("packets cannot be queued here: " + e.getMessage());
        }
        filtered.addAll(pids);
        hold(left, right, queue);
        hold(right, left, queue);
    }

    /** Routes the packets that the receivers get from the senders through a queue. */
    private static void hold(List<End> at, List<End> from, int queue) throws IOException {
        String sources =
                from.stream()
                        .flatMap(end -> end.addresses().stream())
                        .collect(Collectors.joining(","));
        for (End end : at) {
            SystemCommand.mustInside(
                    end.pid(),
                    "iptables",
                    "-I",
                    "INPUT",
                    "-s",
                    sources,
                    "-j",
                    "NFQUEUE",
                    "--queue-num",
                    Integer.toString(queue));
        }
    }

    /** Removes all delays. */
    void heal() throws IOException {
        for (long pid : filtered) {
            SystemCommand.mustInside(pid, "iptables", "-F", "INPUT");
        }
        close();
    }

    @Override
    public void close() {
        slow.forEach(PacketDelayer::close);
        slow.clear();
        filtered.clear();
    }
}
