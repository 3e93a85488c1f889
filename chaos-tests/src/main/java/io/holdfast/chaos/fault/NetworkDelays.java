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
    private final List<PacketDelayer> delayers = new ArrayList<>();
    private final Set<Long> filteredPids = new HashSet<>();
    private int nextQueueNumber;

    /** A machine: a process in its network namespace, and its addresses. */
    record End(long pid, List<String> addresses) {}

    /** Delays the packets between the two groups, in both directions. */
    void add(List<End> left, List<End> right, Duration oneWay) throws IOException, FaultUnavailable {
        HostCapabilities.requireTool("iptables", "iptables");
        int queue = nextQueueNumber++;
        List<Long> pids =
                Stream.concat(left.stream(), right.stream()).map(End::pid).toList();
        try {
            delayers.add(new PacketDelayer(pids, queue, oneWay));
        } catch (IOException e) {
            throw new FaultUnavailable("packets cannot be queued here: " + e.getMessage());
        }
        filteredPids.addAll(pids);
        addQueueRule(left, right, queue);
        addQueueRule(right, left, queue);
    }

    /** Routes the packets that the receivers get from the senders through a queue. */
    private static void addQueueRule(List<End> receivers, List<End> senders, int queue) throws IOException {
        String sources =
                senders.stream().flatMap(end -> end.addresses().stream()).collect(Collectors.joining(","));
        for (End end : receivers) {
            SystemCommand.runCheckedInNamespace(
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
        for (long pid : filteredPids) {
            SystemCommand.runCheckedInNamespace(pid, "iptables", "-F", "INPUT");
        }
        close();
    }

    @Override
    public void close() {
        delayers.forEach(PacketDelayer::close);
        delayers.clear();
        filteredPids.clear();
    }
}
