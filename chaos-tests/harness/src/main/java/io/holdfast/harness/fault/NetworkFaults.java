package io.holdfast.harness.fault;

import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.harness.cluster.ClusterMachines;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Faults of the links between machines. The harness's own clients reach every node throughout. */
record NetworkFaults(ClusterMachines machines, Targets targets) {
    private static final Pattern PACKET_COUNTER_PATTERN = Pattern.compile("counter packets ([0-9]+)");

    /** Prints the microseconds that a TCP handshake with a node's REST port takes. */
    private static final String CONNECT_TIME_SCRIPT =
            "before=${EPOCHREALTIME/[.,]/}; exec 3<>/dev/tcp/$0/8443; echo $((${EPOCHREALTIME/[.,]/} - before))";

    Injection partition(String target) throws IOException {
        List<String> alone = target.equals("sites") ? machines.all(targets.activeSite()) : targets.resolve(target);
        return cut(alone, targets.allExcept(alone));
    }

    /** Partitions the servers into two groups that one remaining server reaches. With two servers, only the agents reach both. */
    Injection bridgePartition() throws IOException {
        List<String> servers = new ArrayList<>(machines.servers());
        Collections.shuffle(servers, targets.random());
        int half = servers.size() / 2;
        return cut(servers.subList(0, half), servers.subList(servers.size() > 2 ? half + 1 : half, servers.size()));
    }

    private Injection cut(List<String> some, List<String> others) throws IOException {
        machines.backend().partition(some, others);
        return new Injection(
                List.copyOf(some), () -> dropEvidence(machines.backend().heal()));
    }

    /** Dropping one direction's packets would break TCP both ways, so this drops those to a listening port. */
    Injection oneWayPartition(String target) throws IOException, InterruptedException {
        List<String> active = machines.all(targets.activeSite());
        List<String> callers = target.equals("from-active") ? active : targets.allExcept(active);
        List<String> called = targets.allExcept(callers);
        addDropRule(called, callers, "tcp dport < 32768");
        return new Injection(callers, () -> dropEvidence(removeDropRules(called)));
    }

    Injection packetLoss() throws IOException, InterruptedException {
        List<String> active = machines.all(targets.activeSite());
        String share = "numgen random mod 100 < " + targets.random().nextInt(5, 26);
        addDropRule(active, targets.allExcept(active), share);
        addDropRule(targets.allExcept(active), active, share);
        return new Injection(active, () -> dropEvidence(removeDropRules(machines.all())));
    }

    Injection delay() throws IOException, FaultUnavailable, InterruptedException {
        List<String> active = machines.all(targets.activeSite());
        Duration oneWay = Duration.ofMillis(targets.random().nextInt(50, 251));
        machines.backend().delay(active, targets.allExcept(active), oneWay);
        String far = machines.addresses(machines.servers(targets.passiveSite()).getFirst())
                .getFirst();
        long millis = Long.parseLong(machines.runOn(active.getFirst(), "bash", "-c", CONNECT_TIME_SCRIPT, far)) / 1000;
        return new Injection(active, () -> {
            var _ = machines.backend().heal();
            return millis >= 2 * oneWay.toMillis() - 1 ? "a round trip took " + millis + " ms" : "";
        });
    }

    private void addDropRule(List<String> receivers, List<String> senders, String match)
            throws IOException, InterruptedException {
        String sources =
                senders.stream().map(machines::addresses).flatMap(List::stream).collect(Collectors.joining(", "));
        for (String receiver : receivers) {
            machines.runOn(
                    receiver,
                    "nft",
                    "table ip fault { chain input { type filter hook input priority 0; ip saddr { %s } %s counter drop; }; }"
                            .formatted(sources, match));
        }
    }

    /** Removes the drop rules, and returns how many packets they dropped. */
    private long removeDropRules(List<String> receivers) throws IOException, InterruptedException {
        long packets = 0;
        for (String receiver : receivers) {
            Matcher counter = PACKET_COUNTER_PATTERN.matcher(machines.runOn(receiver, "nft", "list table ip fault"));
            packets += counter.find() ? Long.parseLong(counter.group(1)) : 0;
            machines.runOn(receiver, "nft", "delete table ip fault");
        }
        return packets;
    }

    private static String dropEvidence(long packets) {
        return packets > 0 ? packets + " packets were dropped" : "";
    }
}
