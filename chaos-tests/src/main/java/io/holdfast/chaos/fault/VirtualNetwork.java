package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.File;
import java.io.IOException;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Simulates machines on one switch. Each machine is a network namespace, connected to a bridge in a separate namespace, the
 * hub. Links are cut in the bridge, one direction at a time, and delayed at the receiver. Nothing outside these namespaces is
 * changed or left behind: each is held by a small process that exits with this JVM. Thread-safe.
 *
 * <p>Needs root, iproute2, util-linux and nftables; for delays also iptables.
 */
public final class VirtualNetwork implements AutoCloseable {
    /** The address of the hub, which serves as the operator's host: no cut separates it from a machine. */
    public static final String HUB_ADDRESS = "10.255.255.254";

    private static final int PREFIX_LENGTH = 8;
    private static final Pattern PACKET_COUNTER_PATTERN = Pattern.compile("counter packets ([0-9]+)");
    private static final String NFT_RULES = """
            table bridge chaos {
              set cut { type ifname . ifname; }
              chain links {
                type filter hook forward priority 0;
                iifname . oifname @cut counter drop
              }
            }
            """;

    private final Map<String, VethPair> cablesByMachine = new LinkedHashMap<>();
    private final NetworkDelays delays = new NetworkDelays();
    private final @Nullable Process hubHolder;
    private long droppedAtLastHeal;

    /** A machine's attachment: the process that holds its namespace, its bridge port, and its addresses. */
    private record VethPair(Process holder, String port, List<String> addresses) {}

    /**
     * @param hubHolder holds the hub's namespace; null for this process' own
     */
    private VirtualNetwork(@Nullable Process hubHolder) {
        this.hubHolder = hubHolder;
    }

    /**
     * Creates a network without machines.
     *
     * @throws FaultUnavailable if this host cannot create one
     */
    public static VirtualNetwork create() throws IOException, FaultUnavailable {
        requireTools();
        return setUpBridge(new VirtualNetwork(startNamespaceHolder()));
    }

    /**
     * Creates a network without machines whose hub is this process's namespace, so that this process reaches every machine.
     *
     * @throws FaultUnavailable if this host cannot create one, or this process is not in a namespace of its own
     */
    public static VirtualNetwork createInOwnNamespace() throws IOException, FaultUnavailable {
        requireTools();
        for (NetworkInterface one : Collections.list(NetworkInterface.getNetworkInterfaces())) {
            if (!one.isLoopback()) {
                throw new FaultUnavailable(
                        "this program must be started in a network namespace of its own, with unshare --net; here is %s"
                                .formatted(one.getName()));
            }
        }
        return setUpBridge(new VirtualNetwork(null));
    }

    private static void requireTools() throws FaultUnavailable {
        HostCapabilities.requireRoot("a network namespace");
        HostCapabilities.requireTool("ip", "iproute2");
        HostCapabilities.requireTool("nft", "nftables");
        HostCapabilities.requireTool("nsenter", "util-linux");
    }

    private static VirtualNetwork setUpBridge(VirtualNetwork network) throws FaultUnavailable {
        try {
            network.runAtHub("ip", "link", "set", "lo", "up");
            network.runAtHub("ip", "link", "add", "switch", "type", "bridge");
            network.runAtHub("ip", "addr", "add", HUB_ADDRESS + "/" + PREFIX_LENGTH, "dev", "switch");
            network.runAtHub("ip", "link", "set", "switch", "up");
            network.runAtHub("nft", NFT_RULES);
        } catch (IOException e) {
            network.close();
            throw new FaultUnavailable("a bridge with nftables cannot be made here: " + e.getMessage());
        }
        return network;
    }

    /** A new namespace, held by a process that ends when this JVM closes its standard input. */
    private static Process startNamespaceHolder() throws IOException {
        Process holder = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo ready; exec cat")
                .redirectError(new File("/dev/null"))
                .start();
        if (holder.getInputStream().read() < 0) {
            throw new IOException("unshare --net ended with nothing done");
        }
        return holder;
    }

    /** Puts a machine on the network. */
    public synchronized void attach(String machine, List<String> addresses) throws IOException {
        if (cablesByMachine.containsKey(machine)) {
            throw new IllegalStateException("machine " + machine + " is attached already");
        }
        Process holder = startNamespaceHolder();
        String port = "port" + cablesByMachine.size();
        cablesByMachine.put(machine, new VethPair(holder, port, List.copyOf(addresses)));
        String pid = Long.toString(holder.pid());
        runAtHub("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", pid);
        runAtHub("ip", "link", "set", port, "master", "switch");
        runAtHub("ip", "link", "set", port, "up");
        runOn(machine, "ip", "link", "set", "lo", "up");
        for (String address : addresses) {
            runOn(machine, "ip", "addr", "add", address + "/" + PREFIX_LENGTH, "dev", "eth0");
        }
        runOn(machine, "ip", "link", "set", "eth0", "up");
    }

    private VethPair cable(String machine) {
        VethPair cable = cablesByMachine.get(machine);
        if (cable == null) {
            throw new IllegalArgumentException("no machine " + machine + " on this network");
        }
        return cable;
    }

    /** Wraps a command so that it runs on a machine. {@code Process.pid()} is then that of the wrapped command. */
    public synchronized List<String> commandOn(String machine, List<String> command) {
        return SystemCommand.inNamespace(cable(machine).holder().pid(), command);
    }

    /** Wraps a command so that it runs at the hub. */
    public List<String> commandAtHub(List<String> command) {
        return hubHolder == null ? command : SystemCommand.inNamespace(hubHolder.pid(), command);
    }

    private void runAtHub(String... command) throws IOException {
        SystemCommand.runChecked(commandAtHub(List.of(command)).toArray(String[]::new));
    }

    private void runOn(String machine, String... command) throws IOException {
        SystemCommand.runChecked(commandOn(machine, List.of(command)).toArray(String[]::new));
    }

    /** Packets from one machine to another are dropped. */
    public synchronized void cut(String from, String to) throws IOException {
        runAtHub("nft", "add element bridge chaos cut { " + portPair(from, to) + " }");
    }

    /**
     * Delays every IP packet between the two groups, in both directions, replacing any earlier delay. ARP is not delayed.
     *
     * @throws FaultUnavailable if this host cannot queue packets
     */
    public synchronized void delay(Collection<String> left, Collection<String> right, Duration oneWay)
            throws IOException, FaultUnavailable {
        delays.add(endpointsOf(left), endpointsOf(right), oneWay);
    }

    /** Limits what a machine receives, behind a queue of 50 ms. {@link #heal} leaves the limit in place. */
    public synchronized void limitRate(String machine, int megabitsPerSecond) throws IOException {
        String tbf = " root tbf rate " + megabitsPerSecond + "mbit burst 512kb latency 50ms";
        runAtHub(("tc qdisc replace dev " + cable(machine).port() + tbf).split(" ", -1));
    }

    private List<NetworkDelays.End> endpointsOf(Collection<String> machines) {
        return machines.stream()
                .map(this::cable)
                .map(cable -> new NetworkDelays.End(cable.holder().pid(), cable.addresses()))
                .toList();
    }

    private String portPair(String from, String to) {
        return cable(from).port() + " . " + cable(to).port();
    }

    /**
     * Removes all cuts and delays.
     *
     * @return how many packets were dropped since the previous call
     */
    public synchronized long heal() throws IOException {
        delays.heal();
        runAtHub("nft", "flush set bridge chaos cut");
        String rules = SystemCommand.runChecked(
                commandAtHub(List.of("nft", "list table bridge chaos")).toArray(String[]::new));
        long all = parseDroppedPackets(rules);
        long since = all - droppedAtLastHeal;
        droppedAtLastHeal = all;
        return since;
    }

    /** Parses the dropped-packet counter from the output of {@code nft list}. */
    static long parseDroppedPackets(String rules) throws IOException {
        Matcher counter = PACKET_COUNTER_PATTERN.matcher(rules);
        if (!counter.find()) {
            throw new IOException("no counter in: " + rules);
        }
        return Long.parseLong(counter.group(1));
    }

    /** Kills the holder processes. Each namespace disappears with its last process. */
    @Override
    public synchronized void close() {
        delays.close();
        List<Process> holders = new ArrayList<>();
        cablesByMachine.values().forEach(c -> holders.add(c.holder()));
        if (hubHolder != null) {
            holders.add(hubHolder);
        }
        cablesByMachine.clear();
        holders.forEach(Process::destroyForcibly);
        for (Process holder : holders) {
            try {
                holder.waitFor(10, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }
}
