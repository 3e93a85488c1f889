package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The network namespace of a container engine, which joins the bridges of its networks. Packets are
 * dropped where they enter a bridge, so a cut holds between two networks and within one. Thread-safe.
 */
public final class ContainerNetwork implements AutoCloseable {
    private static final String NFT_RULES = """
            table bridge chaos {
              set cut { type ipv4_addr . ipv4_addr; }
              chain links {
                type filter hook prerouting priority -300;
                ip saddr . ip daddr @cut counter drop
              }
            }
            """;

    private final long enginePid;
    private final Map<String, NetworkDelays.End> endpointsByMachine = new HashMap<>();
    private final NetworkDelays delays = new NetworkDelays();
    private long droppedAtLastHeal;

    /** Installs the filter rules in the network namespace of the engine's process. */
    public ContainerNetwork(long enginePid) throws IOException {
        this.enginePid = enginePid;
        SystemCommand.runCheckedInNamespace(enginePid, "nft", NFT_RULES);
    }

    /** Registers a machine that already has the first address, and assigns it the others. */
    public synchronized void attach(String machine, long pid, List<String> addresses) throws IOException {
        endpointsByMachine.put(machine, new NetworkDelays.End(pid, addresses));
        for (String address : addresses.subList(1, addresses.size())) {
            SystemCommand.runCheckedInNamespace(pid, "ip", "addr", "add", address + "/16", "dev", "eth0");
        }
    }

    private synchronized NetworkDelays.End endpointOf(String machine) {
        return Objects.requireNonNull(endpointsByMachine.get(machine), machine);
    }

    /** Wraps a command so that it runs in a machine's network. */
    public List<String> commandOn(String machine, List<String> command) {
        return SystemCommand.inNamespace(endpointOf(machine).pid(), command);
    }

    /** Wraps a command so that it runs in the engine's namespace, which reaches every machine. */
    public List<String> commandAtHub(List<String> command) {
        return SystemCommand.inNamespace(enginePid, command);
    }

    /** Packets from one machine to another are dropped. */
    public void cut(String from, String to) throws IOException {
        for (String source : endpointOf(from).addresses()) {
            for (String target : endpointOf(to).addresses()) {
                SystemCommand.runCheckedInNamespace(
                        enginePid, "nft", "add element bridge chaos cut { " + source + " . " + target + " }");
            }
        }
    }

    /** As {@link VirtualNetwork#delay}. */
    public synchronized void delay(Collection<String> left, Collection<String> right, Duration oneWay)
            throws IOException, FaultUnavailable {
        delays.add(
                left.stream().map(this::endpointOf).toList(),
                right.stream().map(this::endpointOf).toList(),
                oneWay);
    }

    /** As {@link VirtualNetwork#heal}. */
    public synchronized long heal() throws IOException {
        delays.heal();
        SystemCommand.runCheckedInNamespace(enginePid, "nft", "flush set bridge chaos cut");
        long since = VirtualNetwork.parseDroppedPackets(
                        SystemCommand.runCheckedInNamespace(enginePid, "nft", "list table bridge chaos"))
                - droppedAtLastHeal;
        droppedAtLastHeal += since;
        return since;
    }

    @Override
    public synchronized void close() throws IOException {
        delays.close();
        SystemCommand.runCheckedInNamespace(enginePid, "nft", "delete table bridge chaos");
    }
}
